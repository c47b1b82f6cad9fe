import type { Timer, Timers } from "@stratalog/base";
import { deliveryMs } from "./slow-line.ts";

/** The counters of a socket that show incoming and waiting data. */
export interface ByteCounts {
  readonly bytesRead: number;
  readonly bytesWritten: number;
}

/** The part of an HTTP/2 session that `keepAlive` uses. */
export interface AskedSession {
  readonly destroyed: boolean;
  ping(onAnswer: (error?: Error | null) => void): boolean;
  destroy(error: Error): void;
}

/** Timing of `keepAlive`. */
export interface KeepaliveOptions {
  readonly timers: Timers;
  /** Time without incoming bytes after which a ping is sent. */
  readonly silentMs: number;
  /**
   * Time to answer the ping, extended while data is on its way to the other side. Default 20,000,
   * as in gRPC.
   */
  readonly answerMs?: number;
}

const ANSWER_MS = 20_000;

/**
 * Closes a connection whose other side is gone: a host that loses power does not close its
 * connections. Any incoming byte shows that it is alive, not only the answer to a ping. Returns a
 * function that stops the watch.
 */
export function keepAlive(
  session: AskedSession,
  socket: ByteCounts,
  { timers, silentMs, answerMs = ANSWER_MS }: KeepaliveOptions,
): () => void {
  let { bytesRead, bytesWritten } = socket;
  let timer: Timer | undefined;
  // A destroyed session has no socket: Node throws when a counter is read before the session's
  // "close" event.
  const whileOpen = (delayMs: number, callback: () => void): Timer =>
    timers.after(delayMs, () => {
      if (!session.destroyed) callback();
    });
  const wait = (): void => {
    ({ bytesRead, bytesWritten } = socket);
    timer = whileOpen(silentMs, () => {
      if (socket.bytesRead === bytesRead) ask();
      else wait();
    });
  };
  const ask = (): void => {
    // The ping queues behind the data written before it, so the timeout allows for sending that.
    const timeoutMs = answerMs + deliveryMs(socket.bytesWritten - bytesWritten);
    session.ping(() => {});
    timer = whileOpen(timeoutMs, () => {
      if (socket.bytesRead !== bytesRead) wait();
      else session.destroy(new Error(`no sign of life for ${Math.round(timeoutMs)} ms`));
    });
  };
  wait();
  return () => timer?.cancel();
}
