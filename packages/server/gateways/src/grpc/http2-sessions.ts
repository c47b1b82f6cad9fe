import type { Http2Session, Http2Stream } from "node:http2";
import {
  type Clock,
  type Jitter,
  jitteredMs,
  type Random,
  type Timer,
  type Timers,
} from "@stratalog/base";
import { keepAlive } from "@stratalog/protocol";
import { clientAddress } from "../sockets/client-address.ts";
import type { ConnectionCounter } from "../sockets/connection-counter.ts";
import { isRelayed } from "./relay/relayed-client.ts";

/** Time limits of a connection. */
export interface SessionLimits {
  /** Time for the TLS handshake, and again for the HTTP/2 settings. */
  readonly handshakeMs: number;
  /** Age at which a connection accepts no more calls, varied by up to a tenth; 0: none. */
  readonly ageMs: number;
  /** Time that open calls get to finish after `ageMs`. */
  readonly ageGraceMs: number;
  /** Time without a call after which a connection is closed. */
  readonly idleMs: number;
  /** Time without incoming bytes before a ping is sent, and time to answer it. */
  readonly keepaliveMs: number;
  readonly keepaliveTimeoutMs: number;
}

/** Spreads the ends of connections that were opened together. */
const AGE_JITTER: Jitter = { below: 0.1, above: 0.1 };
/** A blocked broker reads no settings. However long that lasts, it uses up only one step. */
const HANDSHAKE_STEPS = 10;

export interface Http2SessionsOptions {
  readonly limits: SessionLimits;
  readonly counter: ConnectionCounter;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** Ends the streams of a connection that is closing, after their started work. */
  readonly drain: (session: object, why: string) => void;
  /** Receive window of a connection, see Http2Settings. */
  readonly windowBytes: number;
}

/**
 * Ends connections that do not complete HTTP/2's settings in time, that have gone silent, that
 * are idle, or that have reached their maximum age.
 */
export class Http2Sessions {
  readonly #options: Http2SessionsOptions;
  readonly #open = new Set<Http2Session>();

  constructor(options: Http2SessionsOptions) {
    this.#options = options;
  }

  add(session: Http2Session): void {
    // A connection that closed before this call cannot change its window.
    if (session.destroyed) return;
    const { limits, timers, counter, windowBytes } = this.#options;
    this.#open.add(session);
    session.once("close", () => this.#open.delete(session));
    session.setLocalWindowSize(windowBytes);
    const address = clientAddress(session.socket);
    let stepsLeft = HANDSHAKE_STEPS;
    const step = (): Timer =>
      timers.after(Math.ceil(limits.handshakeMs / HANDSHAKE_STEPS), () => {
        if (--stepsLeft > 0) return void (timer = step());
        counter.refuse(address, "the client sent no HTTP/2 within connection.handshake.timeout.ms");
        session.destroy();
      });
    let timer = step();
    session.once("error", ({ code }: NodeJS.ErrnoException) => {
      if (code !== "ERR_HTTP2_ERROR") return;
      counter.refuse(
        address,
        "the client sent something other than gRPC, such as TLS or Kafka's protocol",
      );
    });
    // The client acknowledged our settings, so it speaks HTTP/2.
    session.once("localSettings", () => timer.cancel());
    session.once("close", () => timer.cancel());
    session.once("close", this.#keepAlive(session));
    this.#watchAge(session);
    this.#watchIdleness(session);
    if (!isRelayed(session.socket)) return;
    session.once("goaway", () => this.#options.drain(session, "is being closed by its entry"));
  }

  /** Resolves when the connections that are open now are closed. */
  async closed(): Promise<void> {
    const closing = [...this.#open].map(
      (session) =>
        new Promise<void>((resolve) => {
          session.once("close", () => resolve());
        }),
    );
    await Promise.all(closing);
  }

  /** Returns a function that stops the watch. */
  #keepAlive(session: Http2Session): () => void {
    const { limits, timers } = this.#options;
    const { keepaliveMs: silentMs, keepaliveTimeoutMs: answerMs } = limits;
    return keepAlive(session, session.socket, { timers, silentMs, answerMs });
  }

  /** grpc-js has a timer for this too, but it does not see the calls that are relayed. */
  #watchIdleness(session: Http2Session): void {
    const { limits, timers, clock } = this.#options;
    let [openCount, usedMs] = [0, clock.monotonicMs()];
    const onClosed = (): void => {
      if (--openCount === 0) usedMs = clock.monotonicMs();
    };
    session.on("stream", (stream: Http2Stream) => {
      openCount++;
      stream.on("close", onClosed);
    });
    const check = (): void => {
      const leftMs = limits.idleMs - (openCount > 0 ? 0 : clock.monotonicMs() - usedMs);
      if (leftMs <= 0) session.close();
      else timer = timers.after(Math.ceil(leftMs), check);
    };
    let timer = timers.after(limits.idleMs, check);
    session.once("close", () => timer.cancel());
  }

  /**
   * Ends a connection at its maximum age. Otherwise clients would never move to other brokers, and
   * connections with an expired certificate would stay open.
   */
  #watchAge(session: Http2Session): void {
    const { limits, timers, random, drain } = this.#options;
    const { ageMs, ageGraceMs } = limits;
    if (ageMs === 0) return;
    let timer: Timer = timers.after(Math.round(jitteredMs(ageMs, AGE_JITTER, random)), () => {
      timer = timers.after(ageGraceMs, () => session.destroy());
      session.close();
      drain(session, "has reached its maximum age");
    });
    session.once("close", () => timer.cancel());
  }
}
