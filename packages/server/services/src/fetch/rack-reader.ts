import type { Clock } from "@stratalog/base";

/** A client that was sent away so often at one offset cannot reach the follower. */
const REDIRECTS_MAX = 3;
/** Redirects further apart do not add up: clients return to the leader every few minutes. */
const MEMORY_MS = 60_000;
/** A follower counts as unresponsive if a client returns after this time without progress. */
const SILENCE_MS = 3_000;
/** How long the leader serves a client after its first failure. Each further one doubles that. */
const STAY_MS_MIN = 60_000;
const STAY_MS_MAX = 30 * 60_000;
const PARTITIONS_MAX = 10_000;

/** A client's attempts to read one partition from a follower, since the last one that worked. */
interface Attempts {
  /** The offset and the time of the last redirect. */
  offset: number;
  atMs: number;
  /** Redirects at that offset. */
  count: number;
  /** Whether the client has yet to come back from the last redirect. */
  isAway: boolean;
  stayEndMs: number;
  nextStayMs: number;
}

/** The replica on this broker that a client asks. */
interface AskedReplica {
  readonly isLeader: boolean;
  readonly bounds: { readonly stableOffset: number };
}

/**
 * A polling client that names its rack. Such a client cannot say that it fails to reach a follower,
 * so the leader serves it for a while when it comes back without progress.
 */
export class RackReader {
  readonly rack: string;
  /** Whether an answer may send the client to another broker. */
  readonly mayRedirect: boolean;
  readonly #clock: Clock;
  readonly #attempts = new Map<string, Attempts>();
  /** The offset at which each partition was last refused. */
  readonly #refusals = new Map<string, number>();

  constructor(client: Pick<RackReader, "rack" | "mayRedirect">, clock: Clock) {
    this.rack = client.rack;
    this.mayRedirect = client.mayRedirect;
    this.#clock = clock;
  }

  /** The rack for a read at `offset`. Undefined while the leader serves this partition itself. */
  rackFor(partitionKey: string, offset: number, replica: AskedReplica): string | undefined {
    if (!replica.isLeader) return this.rack;
    if (!this.mayRedirect) return undefined;
    const attempts = this.#attempts.get(partitionKey);
    if (attempts === undefined) return this.rack;
    if (attempts.isAway && offset !== attempts.offset) {
      this.#attempts.delete(partitionKey);
      return this.rack;
    }
    if (attempts.isAway) this.#noteReturn(attempts, offset < replica.bounds.stableOffset);
    return this.#clock.monotonicMs() < attempts.stayEndMs ? undefined : this.rack;
  }

  noteRedirect(partitionKey: string, offset: number): void {
    const last = this.#attempts.get(partitionKey);
    if (last === undefined && this.#attempts.size >= PARTITIONS_MAX) this.#attempts.clear();
    const atMs = this.#clock.monotonicMs();
    const count = last?.offset === offset && atMs - last.atMs < MEMORY_MS ? last.count + 1 : 1;
    const nextStayMs = last?.nextStayMs ?? STAY_MS_MIN;
    const attempts = { offset, atMs, count, isAway: true, stayEndMs: -Infinity, nextStayMs };
    this.#attempts.set(partitionKey, attempts);
  }

  /** Notes that this broker does not serve a read. True for every second time at one offset. */
  isRefusedAgain(partitionKey: string, offset: number): boolean {
    if (this.#refusals.get(partitionKey) === offset) return this.#refusals.delete(partitionKey);
    if (this.#refusals.size >= PARTITIONS_MAX) this.#refusals.clear();
    this.#refusals.set(partitionKey, offset);
    return false;
  }

  /** Notes that the client is back at the offset at which it was sent away. */
  #noteReturn(attempts: Attempts, hasRecords: boolean): void {
    attempts.isAway = false;
    const nowMs = this.#clock.monotonicMs();
    const hasMetSilence = hasRecords && nowMs - attempts.atMs >= SILENCE_MS;
    if (!hasMetSilence && attempts.count < REDIRECTS_MAX) return;
    attempts.stayEndMs = nowMs + attempts.nextStayMs;
    // A quiet partition's reader makes no progress at a healthy follower either.
    if (hasRecords) attempts.nextStayMs = Math.min(2 * attempts.nextStayMs, STAY_MS_MAX);
  }
}
