import { ClientProcess } from "./client-process.ts";
import type { KafkaClient } from "./clients.ts";
import type { StoredRecord } from "./records.ts";

const WATCH_MS = 50;

/** Two members of a group on a topic that keeps growing, and the pauses in their reading. */
export class WatchedGroup implements AsyncDisposable {
  readonly name: string;
  /** The longest time for which a partition was not read. */
  longestPauseMs = 0;
  readonly #start: () => ClientProcess;
  readonly #partitionCount: number;
  readonly #members: ClientProcess[];
  /** Lines of each running member that have been counted. */
  readonly #seenCounts = new WeakMap<ClientProcess, number>();
  readonly #lastReadMs = new Map<number, number>();
  readonly #offsets = new Map<number, Set<number>>();
  readonly #timer: NodeJS.Timeout;

  constructor(
    client: KafkaClient,
    options: {
      readonly bootstrap: string;
      readonly topic: string;
      readonly partitionCount: number;
      readonly protocol: string;
    },
  ) {
    const { bootstrap, topic, protocol } = options;
    this.name = `${topic}-${client.name}-${protocol}`;
    this.#partitionCount = options.partitionCount;
    this.#start = () =>
      new ClientProcess(client.command, "join", bootstrap, topic, this.name, protocol);
    this.#members = [this.#start(), this.#start()];
    this.#timer = setInterval(() => this.#count(), WATCH_MS);
  }

  /** Records below the last one read of their partition that no member has read. */
  get missedCount(): number {
    const gaps = [...this.#offsets.values()].map((read) => Math.max(...read) + 1 - read.size);
    return gaps.reduce((sum, count) => sum + count, 0);
  }

  /** Stops one member as a deployment does, and starts its successor at once. */
  async restart(index: number): Promise<void> {
    await this.#members[index]?.stop();
    this.#count();
    this.#members[index] = this.#start();
  }

  /** Waits until both members read, and together read every partition. */
  async untilShared(): Promise<void> {
    const sinceMs = performance.now();
    for (const member of this.#members) {
      const count = member.lines.length;
      await member.until("it reads", () => member.lines.length > count);
    }
    await this.#members[0]?.until("every partition is read", () => {
      const times = [...this.#lastReadMs.values()];
      return times.length === this.#partitionCount && times.every((ms) => ms > sinceMs);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#members.map((member) => member.kill()));
  }

  #count(): void {
    const nowMs = performance.now();
    for (const ms of this.#lastReadMs.values()) {
      this.longestPauseMs = Math.max(this.longestPauseMs, nowMs - ms);
    }
    for (const member of this.#members) {
      for (const line of member.lines.slice(this.#seenCounts.get(member))) {
        const { partition, offset } = JSON.parse(line) as StoredRecord;
        this.#lastReadMs.set(partition, nowMs);
        this.#offsets.set(
          partition,
          (this.#offsets.get(partition) ?? new Set<number>()).add(offset),
        );
      }
      this.#seenCounts.set(member, member.lines.length);
    }
  }
}
