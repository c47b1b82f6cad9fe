import { sleep, type Time } from "@stratalog/base";
import { transferMs } from "@stratalog/protocol";

/** An HTTP/2 connection to watch. */
export interface WatchedConnection {
  readonly session: {
    readonly destroyed: boolean;
    ping(onAnswer: (error?: Error | null) => void): boolean;
  };
  readonly socket: {
    readonly bytesRead: number;
    readonly bytesWritten: number;
    destroy(error: Error): void;
  };
  /** Resolves with whether the broker responds on a new connection. */
  readonly probe: () => Promise<boolean>;
}

/** The silence before a ping is sent, and again before the probe. */
const SILENT_MS = 750;
/** After a probe, the connection has this long to respond, plus a multiple of the probe's time. */
const LAST_CHANCE_MS = 1_000;
const PROBE_TIMES = 4;
/** More data than this does not wait ahead of a ping: Linux's largest default send buffer. */
const BACKLOG_MS_MAX = transferMs(4 * 1024 * 1024);

/**
 * Closes a connection that the network has dropped without telling either side, as a NAT does to a
 * frozen process. A short timeout would also hit slow links and busy brokers. So a connection
 * counts as dropped only if it stays silent after a ping while a new one gets a response.
 *
 * The watch runs from a send until that send is known to have arrived.
 */
export class DropWatch {
  readonly #connection: WatchedConnection;
  readonly #time: Time;
  #sentCount = 0;
  #arrivedCount = 0;
  #isWatching = false;
  #largeSendMs = Number.NEGATIVE_INFINITY;
  #ping: { readonly over: PromiseWithResolvers<boolean>; readonly arrivesMs: number } | undefined;
  /** When the slowest supported link has carried the first `bytes` of the connection. */
  #backlog = { bytes: 0, untilMs: 0 };

  constructor(connection: WatchedConnection, time: Time) {
    this.#connection = connection;
    this.#time = time;
  }

  /** Call this before a send. Returns the send's number, for `noteArrived`. */
  noteSend(sizeBytes = 0): number {
    if (transferMs(sizeBytes) > SILENT_MS) {
      // A ping behind a large message would have to be given the time of its transfer.
      const nowMs = this.#time.clock.monotonicMs();
      if (nowMs - this.#largeSendMs > SILENT_MS) this.#sendPing(this.#sentCount);
      this.#largeSendMs = nowMs;
    }
    this.#sentCount++;
    if (!this.#isWatching) void this.#watch();
    return this.#sentCount;
  }

  /** Notes that the broker has responded to a send, which saves a ping. */
  noteArrived(send: number): void {
    this.#arrivedCount = Math.max(this.#arrivedCount, send);
  }

  /** Pings now. Resolves with true at the response, or with false when the connection ends. */
  async check(): Promise<boolean> {
    this.#sendPing(this.noteSend());
    return (await this.#ping?.over.promise) ?? false;
  }

  async #watch(): Promise<void> {
    const { session, socket } = this.#connection;
    this.#isWatching = true;
    while (this.#isInDoubt && !session.destroyed) {
      if (!(await this.#isDropped())) continue;
      socket.destroy(new Error("the network has dropped the connection"));
      return;
    }
    this.#isWatching = false;
  }

  get #isInDoubt(): boolean {
    return this.#arrivedCount < this.#sentCount;
  }

  async #isDropped(): Promise<boolean> {
    const { clock } = this.#time;
    const { socket, probe } = this.#connection;
    const { bytesRead } = socket;
    if (this.#ping === undefined && !(await this.#staysSilent(bytesRead, SILENT_MS))) return false;
    this.#sendPing(this.#sentCount);
    do {
      if (!(await this.#staysSilent(bytesRead, SILENT_MS)) || !this.#ping) return false;
    } while (clock.monotonicMs() < this.#ping.arrivesMs);
    const startMs = clock.monotonicMs();
    if (!(await probe())) return false;
    const probeMs = clock.monotonicMs() - startMs;
    return await this.#staysSilent(bytesRead, LAST_CHANCE_MS + PROBE_TIMES * probeMs);
  }

  /** Waits, and resolves with whether the connection is open and has received nothing more. */
  async #staysSilent(bytesRead: number, durationMs: number): Promise<boolean> {
    const { timers } = this.#time;
    const { session, socket } = this.#connection;
    await sleep(timers, durationMs);
    // After a blocked event loop, timers fire before the bytes that came meanwhile are read.
    await new Promise<void>((resolve) => {
      timers.endOfTurn(resolve);
    });
    if (session.destroyed) return false;
    this.#noteWritten();
    return socket.bytesRead === bytesRead && this.#isInDoubt;
  }

  /** Adds the bytes that were written since the last call to the backlog. */
  #noteWritten(): void {
    const nowMs = this.#time.clock.monotonicMs();
    const bytes = this.#connection.socket.bytesWritten;
    const untilMs =
      Math.max(nowMs, this.#backlog.untilMs) + transferMs(bytes - this.#backlog.bytes);
    this.#backlog = { bytes, untilMs: Math.min(untilMs, nowMs + BACKLOG_MS_MAX) };
  }

  /** Sends a ping behind the send with that number, unless one is unanswered. */
  #sendPing(send: number): void {
    const { session } = this.#connection;
    if (this.#ping !== undefined || session.destroyed) return;
    this.#noteWritten();
    const { bytes, untilMs } = this.#backlog;
    const over = Promise.withResolvers<boolean>();
    this.#ping = { over, arrivesMs: untilMs };
    session.ping((error) => {
      this.#ping = undefined;
      over.resolve(!error);
      if (error) return;
      this.noteArrived(send);
      this.#backlog = { bytes, untilMs: 0 };
    });
  }
}
