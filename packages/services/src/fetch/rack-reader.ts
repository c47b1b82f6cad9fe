import type { Clock } from "@stratalog/base";

/** A client that was sent away so often at one offset cannot reach the follower. */
const REDIRECTS_MAX = 3;
/** Redirects further apart do not add up: clients return to the leader every few minutes. */
const MEMORY_MS = 60_000;
const PARTITIONS_MAX = 10_000;

interface Redirects {
  readonly offset: number;
  readonly count: number;
  readonly atMs: number;
}

/**
 * A polling client that names its rack. Such a client cannot say that it fails to reach a follower,
 * so the leader serves it for a minute when it keeps coming back without progress.
 */
export class RackReader {
  readonly rack: string;
  readonly #clock: Clock;
  readonly #redirects = new Map<string, Redirects>();
  /** The offset at which each partition was last refused. */
  readonly #refusals = new Map<string, number>();

  constructor(rack: string, clock: Clock) {
    this.rack = rack;
    this.#clock = clock;
  }

  /** Undefined while the leader serves this partition itself. */
  rackFor(partitionKey: string): string | undefined {
    return (this.#recent(partitionKey)?.count ?? 0) < REDIRECTS_MAX ? this.rack : undefined;
  }

  noteRedirect(partitionKey: string, offset: number): void {
    const last = this.#recent(partitionKey);
    if (last === undefined && this.#redirects.size >= PARTITIONS_MAX) this.#redirects.clear();
    const count = last?.offset === offset ? last.count + 1 : 1;
    this.#redirects.set(partitionKey, { offset, count, atMs: this.#clock.monotonicMs() });
  }

  /** Notes that this broker does not serve a read. True for every second time at one offset. */
  isRefusedAgain(partitionKey: string, offset: number): boolean {
    if (this.#refusals.get(partitionKey) === offset) return this.#refusals.delete(partitionKey);
    if (this.#refusals.size >= PARTITIONS_MAX) this.#refusals.clear();
    this.#refusals.set(partitionKey, offset);
    return false;
  }

  #recent(partitionKey: string): Redirects | undefined {
    const last = this.#redirects.get(partitionKey);
    return last && this.#clock.monotonicMs() - last.atMs < MEMORY_MS ? last : undefined;
  }
}
