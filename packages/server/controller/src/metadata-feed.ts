import { shape, type Shaped, type Timers } from "@stratalog/base";
import {
  emptyImage,
  type MetadataImage,
  type MetadataRecord,
  metadataRecordShape,
  recordsOf,
} from "@stratalog/metadata";
import { type Calls, declareCall, jsonBody } from "@stratalog/raft-host";
import type { AppliedChange } from "@stratalog/state-machine";
import type { FeatureLevelGate } from "./feature-level-gate.ts";
import type { IndexedImage } from "./stored-metadata.ts";

const requestShape = shape.object({
  /** Latest index of the caller; 0: none. */
  fromIndex: shape.integer(0),
  /** How long to wait for a change. */
  waitMs: shape.integer(0, 30_000),
});

/** Committed records after the caller's index, or all records of the image. */
const responseShape = shape.object({
  index: shape.integer(0),
  isWhole: shape.flag,
  records: shape.list(metadataRecordShape),
});
export type MetadataDelta = Shaped<typeof responseShape>;

/**
 * Peer call by which a broker without a controller replica fetches the metadata. "Follower" in this
 * file means such a caller, not a Raft follower.
 */
export const METADATA_FETCH = declareCall({
  method: "metadata.fetch",
  callers: "members-and-guests",
  request: jsonBody(requestShape),
  answer: jsonBody(responseShape),
});

/** Changes kept for followers. A follower that is further behind gets the whole image. */
const CHANGES_MAX = 1_000;

/** The records of the log entries after `afterIndex`, up to and including `index`. */
interface Change {
  readonly index: number;
  readonly afterIndex: number;
  readonly records: readonly MetadataRecord[];
}

/** A committed change, from this broker's replica or from another broker. */
type MetadataChange = AppliedChange<MetadataImage, MetadataRecord>;

/**
 * Merges the changes from this broker's replica and those that `MetadataFollower` fetches into one
 * sequence, shows it in the view, and serves it to other brokers.
 */
export class MetadataFeed {
  readonly #gate: FeatureLevelGate;
  readonly #timers: Timers;
  #newest: IndexedImage = { image: emptyImage(), index: 0 };
  /** The newest committed changes, for brokers that are only a little behind. */
  #changes: Change[] = [];
  /** `#changes` has everything after this index. */
  #fromIndex = 0;
  readonly #waiters = new Set<PromiseWithResolvers<void>>();

  constructor(options: {
    readonly gate: FeatureLevelGate;
    readonly timers: Timers;
    readonly calls: Calls;
  }) {
    this.#gate = options.gate;
    this.#timers = options.timers;
    METADATA_FETCH.serve(options.calls, (request) => this.#answer(request));
  }

  get newest(): IndexedImage {
    return this.#newest;
  }

  /**
   * Adds a change; one that is not newer than `newest` is ignored. Each source must add all of its
   * changes, in order. Returns a promise if the view cannot show the change at once.
   */
  add(change: MetadataChange): Promise<void> | undefined {
    const { state: image, index } = change;
    if (index <= this.#newest.index) return undefined;
    this.#keep(change);
    this.#newest = { image, index };
    return this.#gate.show(image, index);
  }

  /** Forgets all changes, so that the next fetch brings the whole image. */
  startOver(): void {
    this.#newest = { image: emptyImage(), index: 0 };
    this.#changes = [];
    this.#fromIndex = 0;
  }

  #keep({ index, afterIndex, records }: MetadataChange): void {
    // A snapshot has no records, and a change that overlaps the previous one repeats some. Neither
    // can be served as a delta, so the kept changes start over.
    if (records === undefined || afterIndex < this.#newest.index) {
      this.#changes = [];
      this.#fromIndex = index;
    } else {
      this.#changes.push({ index, afterIndex, records });
      if (this.#changes.length > CHANGES_MAX) {
        this.#fromIndex = this.#changes.shift()?.index ?? index;
      }
    }
    for (const waiter of this.#waiters) waiter.resolve();
    this.#waiters.clear();
  }

  async #answer({ fromIndex, waitMs }: Shaped<typeof requestShape>): Promise<MetadataDelta> {
    if (this.#newest.index <= fromIndex) await this.#nextChange(waitMs);
    return this.#delta(fromIndex);
  }

  async #nextChange(waitMs: number): Promise<void> {
    const waiter = Promise.withResolvers<void>();
    this.#waiters.add(waiter);
    const timer = this.#timers.after(waitMs, () => waiter.resolve());
    await waiter.promise;
    timer.cancel();
    this.#waiters.delete(waiter);
  }

  #delta(fromIndex: number): MetadataDelta {
    const { image, index: appliedIndex } = this.#newest;
    const newer = this.#changes.filter(({ index }) => index > fromIndex);
    // A follower gets the whole image if it has nothing, if it is behind the kept changes, or if
    // its index lies inside a change. The last happens because brokers batch entries differently,
    // and a delta would then repeat records.
    const isWithin = newer[0] !== undefined && newer[0].afterIndex < fromIndex;
    if (fromIndex === 0 || fromIndex < this.#fromIndex || isWithin) {
      return { index: appliedIndex, isWhole: true, records: recordsOf(image) };
    }
    const records = newer.flatMap((change) => change.records);
    return { index: Math.max(appliedIndex, fromIndex), isWhole: false, records };
  }
}
