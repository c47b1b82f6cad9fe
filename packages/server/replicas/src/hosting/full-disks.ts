import {
  afterPeriod,
  type BrokerId,
  type Clock,
  type ReplicaIdentity,
  type Timer,
  type Timers,
} from "@stratalog/base";
import type { GossipChannel } from "@stratalog/raft-host";

const TOPIC = "disk";
/** Interval of the messages of a broker with a full disk. */
const REPORT_INTERVAL_MS = 1_000;
/** A report expires after this time: the broker may be gone. */
const KEPT_MS = 5_000;
const FULL = new Uint8Array([1]);
const ROOMY = new Uint8Array([0]);

/**
 * Tracks which brokers have a full disk; each reports that once a second. A disk is full when only
 * its reserve is left: space kept for votes and for commands that free space.
 *
 * A leader checks this before it accepts records. Its followers would otherwise use up their
 * reserve, since they store every record that it sends.
 */
export class FullDisks {
  readonly #channel: GossipChannel;
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #isOwnFull: () => boolean;
  readonly #onFull: (broker: BrokerId) => void;
  /** Time of the last report of a full disk per broker. */
  readonly #reportedMs = new Map<BrokerId, number>();
  #timer: Timer | undefined;
  #wasFull = false;

  constructor(options: {
    readonly channel: GossipChannel;
    readonly clock: Clock;
    readonly timers: Timers;
    readonly isOwnFull: () => boolean;
    /** Called at each report of another broker with a full disk. */
    readonly onFull: (broker: BrokerId) => void;
  }) {
    this.#channel = options.channel;
    this.#clock = options.clock;
    this.#timers = options.timers;
    this.#isOwnFull = options.isOwnFull;
    this.#onFull = options.onFull;
  }

  start(): void {
    this.#channel.on(TOPIC, (from, body) => this.#receive(from, body));
    this.#setTimer();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Reports a disk that has just become full without waiting for the next regular report. */
  reportNow(): void {
    if (!this.#wasFull) this.#report();
  }

  /** Whether the full disks leave these replicas without a majority that can store a record. */
  leaveNoMajority(replicas: readonly ReplicaIdentity[]): boolean {
    if (this.#reportedMs.size === 0) return false;
    const roomy = replicas.filter(({ brokerId }) => !this.isFull(brokerId)).length;
    return roomy <= Math.floor(replicas.length / 2);
  }

  /** Whether a broker has recently reported a full disk. */
  isFull(broker: BrokerId): boolean {
    const reportedMs = this.#reportedMs.get(broker);
    return reportedMs !== undefined && this.#clock.monotonicMs() - reportedMs < KEPT_MS;
  }

  #receive(from: BrokerId, body: Uint8Array): void {
    if (body[0] !== FULL[0]) {
      this.#reportedMs.delete(from);
      return;
    }
    this.#reportedMs.set(from, this.#clock.monotonicMs());
    this.#onFull(from);
  }

  #report(): void {
    const isFull = this.#isOwnFull();
    if (isFull) this.#channel.broadcast(TOPIC, FULL);
    else if (this.#wasFull) this.#channel.broadcast(TOPIC, ROOMY);
    this.#wasFull = isFull;
  }

  #setTimer(): void {
    this.#timer = afterPeriod(this.#timers, REPORT_INTERVAL_MS, () => {
      this.#report();
      this.#setTimer();
    });
  }
}
