import { connect } from "node:http2";
import type { Socket } from "node:net";
import { backgroundTimers, type Clock } from "@stratalog/base";
import { overlapAttempts } from "../connection/overlapping-attempts.ts";
import {
  ANY_URL,
  type BulkChannelOptions,
  CONNECT_TIMEOUT_MS,
  dialSocket,
} from "./bulk-channel.ts";
import { DropWatch, type WatchedConnection } from "./drop-watch.ts";
import type { GreetingWatch } from "./greeting-watch.ts";

/** What all connections of one client share. */
export interface SocketWatches {
  /** The watches of the client's connections to all brokers. */
  readonly watches: Set<DropWatch>;
  readonly greetings: GreetingWatch;
}

interface ProbeOptions
  extends SocketWatches,
    Pick<BulkChannelOptions, "address" | "tls" | "guard"> {
  readonly clock: Clock;
}

/** Tries a new connection to one broker, on behalf of all its connections that have gone silent. */
export class BrokerProbe {
  readonly #options: ProbeOptions;
  #running: Promise<boolean> | undefined;
  readonly #closed = new AbortController();

  constructor(options: ProbeOptions) {
    this.#options = options;
  }

  /** Watches a socket from before its TLS handshake, which a frozen broker never completes. */
  awaitGreeting(socket: Socket): void {
    const { address, guard, greetings } = this.#options;
    if (guard?.isOneBroker?.() !== true)
      void greetings.watch(address, socket, () => this.#shareProbe());
  }

  /** Watches a connection to the broker until it closes. */
  watch(session: WatchedConnection["session"], socket: Socket): DropWatch {
    const { clock, watches } = this.#options;
    const probe = (): Promise<boolean> => this.#shareProbe();
    const watch = new DropWatch({ session, socket, probe }, { clock, timers: backgroundTimers });
    watches.add(watch);
    socket.once("close", () => watches.delete(watch));
    return watch;
  }

  close(): void {
    this.#closed.abort();
  }

  #shareProbe(): Promise<boolean> {
    return (this.#running ??= this.#probe().finally(() => (this.#running = undefined)));
  }

  async #probe(): Promise<boolean> {
    const { signal } = this.#closed;
    if (signal.aborted) return false;
    const pings = overlapAttempts((each) => this.#ping(each), backgroundTimers, signal);
    const responds = await pings.catch(() => false);
    // Connections are usually dropped together, and one call may need several of them in turn.
    if (responds) for (const watch of this.#options.watches) void watch.check();
    return responds;
  }

  async #ping(signal: AbortSignal): Promise<boolean> {
    const socket = dialSocket(this.#options.address, this.#options.tls).unref();
    signal.addEventListener("abort", () => socket.destroy());
    const session = connect(ANY_URL, { createConnection: () => socket });
    const timer = backgroundTimers.after(CONNECT_TIMEOUT_MS, () => socket.destroy());
    const responds = await new Promise<boolean>((resolve) => {
      socket.on("close", () => resolve(false));
      session.on("error", () => resolve(false));
      session.once("remoteSettings", () => {
        if (!session.destroyed) session.ping((error) => resolve(!error));
      });
    });
    timer.cancel();
    session.destroy();
    return responds;
  }
}
