import { afterPeriod, type BrokerId, type Logger, sleep, type Timers } from "@stratalog/base";
import { emptyImage, replayMetadata } from "@stratalog/metadata";
import type { Calls } from "@stratalog/raft-host";
import { METADATA_FETCH, type MetadataDelta, type MetadataFeed } from "./metadata-feed.ts";

/** How long a voter holds a fetch while it has no change (a long poll). */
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
 * Fetches the metadata from any voter that answers. The voters that this broker knows may all be
 * gone, so each round also asks one other broker.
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

  async #run(): Promise<void> {
    while (this.#isRunning) {
      const { timers } = this.#options;
      if (!this.#isActive) await new Promise<void>((look) => afterPeriod(timers, IDLE_MS, look));
      else if (!(await this.#round()) && this.#isRunning) await sleep(timers, RETRY_MS);
    }
  }

  /**
   * Fetches from each voter until it has no more changes. One voter is not enough: if it is cut off
   * from the others, it reports no changes either. Resolves with whether a long poll ended without
   * a change, in which case the next round needs no pause.
   */
  async #round(): Promise<boolean> {
    const { self, peers } = this.#options;
    const voters = this.#options.voters().filter((voter) => voter !== self);
    let hasWaited = false;
    for (const voter of voters) {
      let outcome = await this.#fetch(voter, WAIT_MS);
      while (outcome === "changed" && this.#options.voters().includes(voter)) {
        outcome = await this.#fetch(voter, WAIT_MS);
      }
      hasWaited ||= outcome === "unchanged";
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
      logger.debug({ peer, error }, "a broker does not tell the metadata");
      return "failed";
    }
  }

  async #ask(peer: BrokerId, fromIndex: number, waitMs: number): Promise<MetadataDelta> {
    const { calls } = this.#options;
    const timeoutMs = fromIndex === 0 ? FIRST_CALL_TIMEOUT_MS : CALL_TIMEOUT_MS;
    return await METADATA_FETCH.ask(calls, peer, { fromIndex, waitMs }, { timeoutMs });
  }
}
