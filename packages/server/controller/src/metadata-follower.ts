import { afterPeriod, type BrokerId, type Logger, sleep, type Timers } from "@stratalog/base";
import { emptyImage, replayMetadata } from "@stratalog/metadata";
import type { Calls } from "@stratalog/raft-host";
import { feedParent } from "./feed-parent.ts";
import { METADATA_FETCH, type MetadataDelta, type MetadataFeed } from "./metadata-feed.ts";

/** How long a broker holds a fetch while it has no change (a long poll). */
const WAIT_MS = 5_000;
const CALL_TIMEOUT_MS = 10_000;
/**
 * The fetch from index 0 is answered immediately, but the voter may send the answer to this
 * broker's previous address. A short timeout repeats the fetch sooner.
 */
const FIRST_CALL_TIMEOUT_MS = 2_000;
const RETRY_MS = 200;
/** Interval in which a follower that is not needed asks whether it is. */
const IDLE_MS = 250;

export interface MetadataFollowerOptions {
  readonly self: BrokerId;
  readonly feed: MetadataFeed;
  readonly voters: () => readonly BrokerId[];
  /** The other brokers that are connected. */
  readonly peers: () => readonly BrokerId[];
  /** False while this broker's own replica gets the metadata by Raft. */
  readonly isNeeded: () => boolean;
  readonly calls: Calls;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Fetches the metadata from this broker's parent (`feedParent`), or from any voter that answers. The
 * voters that this broker knows may all be gone, so each round also asks one other broker.
 */
export class MetadataFollower {
  readonly #options: MetadataFollowerOptions;
  #isRunning = false;
  #roundCount = 0;

  constructor(options: MetadataFollowerOptions) {
    this.#options = options;
  }

  start(): void {
    this.#isRunning = true;
    // Runs until `stop` and handles its own failures.
    void this.#run();
  }

  stop(): void {
    this.#isRunning = false;
  }

  get #isActive(): boolean {
    return this.#isRunning && this.#options.isNeeded();
  }

  get #parent(): BrokerId | undefined {
    const { feed, self, peers } = this.#options;
    return feedParent(feed.newest.image, self, peers());
  }

  async #run(): Promise<void> {
    while (this.#isRunning) {
      const { timers } = this.#options;
      if (!this.#isActive)
        await new Promise<void>((resolve) => afterPeriod(timers, IDLE_MS, resolve));
      else if (!(await this.#round()) && this.#isRunning) await sleep(timers, RETRY_MS);
    }
  }

  /**
   * Fetches from the parent, and then from each voter, until it has no more changes. One source is
   * not enough: if it is cut off from the others, it reports no changes either. Resolves with
   * whether the next round needs no pause, as after a long poll that ended without a change.
   */
  async #round(): Promise<boolean> {
    const { self, peers } = this.#options;
    const parent = this.#parent;
    const all = this.#options.voters().filter((voter) => voter !== self);
    // Brokers that join have no parent yet, and must not all begin with the same voter.
    const first = (self - 1) % all.length;
    const voters = [...all.slice(first), ...all.slice(0, first)];
    const isSource = (peer: BrokerId): boolean =>
      this.#parent === parent && (peer === parent || this.#options.voters().includes(peer));
    let hasWaited = false;
    for (const source of new Set(parent === undefined ? voters : [parent, ...voters])) {
      // Beside a parent, a voter is followed only if it has something that the parent lacks.
      const waitMs = parent === undefined || source === parent ? WAIT_MS : 0;
      let outcome = await this.#fetch(source, waitMs);
      while (outcome === "changed" && isSource(source))
        outcome = await this.#fetch(source, WAIT_MS);
      if (this.#parent !== parent) return true;
      hasWaited ||= outcome === "unchanged" && waitMs > 0;
    }
    const others = peers().filter((peer) => !voters.includes(peer));
    const other = others[this.#roundCount++ % others.length];
    // Not awaited: a broker that hangs must not delay the changes of the voters.
    if (other !== undefined) void this.#fetch(other, 0);
    return hasWaited;
  }

  async #fetch(peer: BrokerId, waitMs: number): Promise<"changed" | "unchanged" | "failed"> {
    if (!this.#isActive) return "failed";
    const { feed, logger } = this.#options;
    const { image, index: afterIndex } = feed.newest;
    try {
      const { index, isWhole, records } = await this.#ask(peer, afterIndex, waitMs);
      const hasStartedOver = feed.newest.index < afterIndex;
      if (!this.#isActive || index === 0 || (hasStartedOver && !isWhole)) return "failed";
      if (index <= afterIndex || records.length === 0) return "unchanged";
      const state = records.reduce(replayMetadata, isWhole ? emptyImage() : image);
      await feed.add({ state, index, afterIndex, records: isWhole ? undefined : records });
      return "changed";
    } catch (error) {
      logger.debug({ peer, error }, "a broker did not return the metadata");
      return "failed";
    }
  }

  async #ask(peer: BrokerId, fromIndex: number, waitMs: number): Promise<MetadataDelta> {
    const { calls } = this.#options;
    const timeoutMs = fromIndex === 0 ? FIRST_CALL_TIMEOUT_MS : CALL_TIMEOUT_MS;
    return await METADATA_FETCH.ask(calls, peer, { fromIndex, waitMs }, { timeoutMs });
  }
}
