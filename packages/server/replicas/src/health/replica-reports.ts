import {
  afterPeriod,
  type BrokerId,
  type GroupNumber,
  type Timer,
  type Timers,
} from "@stratalog/base";
import type { GossipChannel } from "@stratalog/raft-host";
import { decodeGroupValues, encodeGroupValues } from "../hosting/group-values.ts";

const TOPIC = "replicas";
const REPORT_INTERVAL_MS = 1_000;

/** A broker's replica of a group. */
export interface ReportedReplica {
  readonly group: GroupNumber;
  readonly brokerId: BrokerId;
}

export interface ReplicaReportsOptions {
  readonly channel: GossipChannel;
  readonly timers: Timers;
  /** The followers that are out of sync in groups led here, and this broker's damaged replicas. */
  troubled(): readonly ReportedReplica[];
  leaderOf(group: GroupNumber): BrokerId | undefined;
}

/**
 * Tells the other brokers once a second which replicas are in trouble, since Kafka's tools ask any
 * broker. A report lists exceptions only, so that of a healthy broker is empty. An entry that names
 * the sender is a damaged replica; any other is a follower that is out of sync.
 *
 * What a leader reported holds until the group's leader, the same or the next one, reports again.
 * An election therefore makes no replica look better than it is.
 */
export class ReplicaReports {
  readonly #options: ReplicaReportsOptions;
  readonly #lagging = new Map<GroupNumber, BrokerId[]>();
  readonly #damaged = new Map<BrokerId, ReadonlySet<GroupNumber>>();
  #timer: Timer | undefined;

  constructor(options: ReplicaReportsOptions) {
    this.#options = options;
  }

  start(): void {
    this.#options.channel.on(TOPIC, (from, body) => this.#receive(from, body));
    this.#schedule();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** The brokers whose replica is out of sync, by the last report of another broker that led. */
  laggingBrokers(group: GroupNumber): readonly BrokerId[] {
    return this.#lagging.get(group) ?? [];
  }

  /** The other brokers that reported their replica as damaged. */
  damagedBrokers(group: GroupNumber): readonly BrokerId[] {
    const brokers: BrokerId[] = [];
    for (const [broker, groups] of this.#damaged) if (groups.has(group)) brokers.push(broker);
    return brokers;
  }

  #receive(from: BrokerId, body: Uint8Array): void {
    const entries = decodeGroupValues(body);
    // Invalid bytes are ignored; the next report comes within a second.
    if (entries === undefined) return;
    for (const group of this.#lagging.keys()) {
      // A group without a known leader has been deleted.
      if ((this.#options.leaderOf(group) ?? from) === from) this.#lagging.delete(group);
    }
    const damaged = new Set<GroupNumber>();
    for (const { group, value } of entries) {
      if (value === from) damaged.add(group);
      else if (this.#options.leaderOf(group) === from) {
        // The cast is safe: the id is only compared with those of the metadata.
        this.#lagging.set(group, [...this.laggingBrokers(group), value as BrokerId]);
      }
    }
    if (damaged.size > 0) this.#damaged.set(from, damaged);
    else this.#damaged.delete(from);
  }

  #schedule(): void {
    this.#timer = afterPeriod(this.#options.timers, REPORT_INTERVAL_MS, () => {
      this.#schedule();
      const troubled = this.#options.troubled();
      const entries = troubled.map(({ group, brokerId }) => ({ group, value: brokerId }));
      this.#options.channel.broadcast(TOPIC, encodeGroupValues(entries));
    });
  }
}
