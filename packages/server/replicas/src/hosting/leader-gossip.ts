import {
  afterPeriod,
  type BrokerId,
  type Startable,
  type Timer,
  type Timers,
} from "@stratalog/base";
import type { GossipChannel } from "@stratalog/raft-host";
import type { LeaderTable } from "./leader-table.ts";
import { encodeLedGroups, type LedGroup } from "./led-groups.ts";

const TOPIC = "leaders";
/** Interval of the digest, the full list of led groups. It makes up for lost messages. */
const DIGEST_MS = 1_000;

/**
 * Publishes to the other brokers which groups this one leads: changes immediately, and the full
 * list every second.
 */
export class LeaderGossip implements Startable {
  readonly name = "leader gossip";
  readonly #broker: BrokerId;
  readonly #channel: GossipChannel;
  readonly #table: LeaderTable;
  readonly #ledGroups: () => readonly LedGroup[];
  readonly #timers: Timers;
  /** Leaderships that were gained in this turn of the event loop. */
  readonly #gained: LedGroup[] = [];
  /** The timer of the next digest; undefined before `start` and after `stop`. */
  #timer: Timer | undefined;

  constructor(options: {
    readonly broker: BrokerId;
    readonly channel: GossipChannel;
    readonly table: LeaderTable;
    ledGroups(): readonly LedGroup[];
    readonly timers: Timers;
  }) {
    this.#broker = options.broker;
    this.#channel = options.channel;
    this.#table = options.table;
    this.#ledGroups = () => options.ledGroups();
    this.#timers = options.timers;
  }

  start(): Promise<void> {
    this.#channel.on(TOPIC, (from, body) => this.#table.learnAll(from, body));
    this.#scheduleDigest();
    return Promise.resolve();
  }

  stop(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    return Promise.resolve();
  }

  /** Publishes gained leaderships at the end of this turn of the event loop, in one message. */
  announceSoon(gained: LedGroup): void {
    if (this.#timer === undefined) return;
    this.#gained.push(gained);
    if (this.#gained.length > 1) return;
    this.#timers.endOfTurn(() => {
      if (this.#timer !== undefined) this.#announce(this.#gained.splice(0));
    });
  }

  #announce(groups: readonly LedGroup[]): void {
    const body = encodeLedGroups(groups);
    this.#table.learnAll(this.#broker, body);
    if (groups.length > 0) this.#channel.broadcast(TOPIC, body);
  }

  #scheduleDigest(): void {
    this.#timer = afterPeriod(this.#timers, DIGEST_MS, () => {
      this.#scheduleDigest();
      this.#announce(this.#ledGroups());
    });
  }
}
