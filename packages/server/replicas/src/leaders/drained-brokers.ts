import { type BrokerId, type Clock, decodeJson, encodeJson, shape } from "@stratalog/base";
import type { GossipChannel } from "@stratalog/raft-host";

const TOPIC = "drained";
/** A report expires after this time: the broker may have been restarted, which ends its drain. */
const KEPT_MS = 5_000;

const reportShape = shape.object({
  /** How long the sender is still drained; 0 when it is not any more. */
  leftMs: shape.integer(0),
});

interface Report {
  readonly endsMs: number;
  readonly reportedMs: number;
  /** The sender's incarnation at `reportedMs`: an id that differs at each of its starts. */
  readonly incarnation: string | undefined;
}

/**
 * The other brokers that are drained: kept without leaderships for maintenance. Each reports it
 * once a second, and nothing stores it.
 */
export class DrainedBrokers {
  readonly #channel: GossipChannel;
  readonly #clock: Clock;
  readonly #incarnationOf: (broker: BrokerId) => string | undefined;
  readonly #reports = new Map<BrokerId, Report>();

  constructor(
    channel: GossipChannel,
    clock: Clock,
    incarnationOf: (broker: BrokerId) => string | undefined,
  ) {
    this.#incarnationOf = incarnationOf;
    this.#channel = channel;
    this.#clock = clock;
    channel.on(TOPIC, (from, body) => this.#receive(from, body));
  }

  /** Reports to the other brokers how long this one is still drained. */
  report(leftMs: number): void {
    this.#channel.broadcast(TOPIC, encodeJson({ leftMs }));
  }

  /** How long another broker is still drained; 0 when it is not. */
  leftMs(broker: BrokerId): number {
    const report = this.#reports.get(broker);
    const nowMs = this.#clock.monotonicMs();
    if (report === undefined || nowMs - report.reportedMs >= KEPT_MS) return 0;
    return Math.max(0, report.endsMs - nowMs);
  }

  /**
   * Like `leftMs`, but also for a broker that was stopped while drained and has not started again.
   */
  maintenanceLeftMs(broker: BrokerId): number {
    const report = this.#reports.get(broker);
    if (report === undefined || report.incarnation !== this.#incarnationOf(broker)) return 0;
    return Math.max(0, report.endsMs - this.#clock.monotonicMs());
  }

  #receive(from: BrokerId, body: Uint8Array): void {
    const report = decodeJson(body, reportShape);
    // Invalid bytes are ignored; the next report comes within a second.
    if (!report.ok) return;
    const nowMs = this.#clock.monotonicMs();
    this.#reports.set(from, {
      endsMs: nowMs + report.value.leftMs,
      reportedMs: nowMs,
      incarnation: this.#incarnationOf(from),
    });
  }
}
