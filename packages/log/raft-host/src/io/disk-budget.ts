import type { GroupNumber } from "@stratalog/base";
import type { RaftHostOptions } from "./host-options.ts";

type TakesRecords = NonNullable<RaftHostOptions["takesRecords"]>;

/**
 * Asks the storage whether it has room for records. The storage gets them only with the next drain,
 * so those that were received or proposed since the last one are counted here.
 */
export class DiskBudget {
  readonly #takesRecords: TakesRecords;
  readonly #drainCount: () => number;
  #countedDrain = 0;
  #countedBytes = 0;

  constructor(takesRecords: TakesRecords, drainCount: () => number) {
    this.#takesRecords = takesRecords;
    this.#drainCount = drainCount;
  }

  /**
   * Whether a follower may take an append. Its own size does not count: a large one would be
   * refused by a disk that is not reported as full.
   */
  takesNew(group: GroupNumber): boolean {
    return this.#takesRecords(group, "new", this.#comingBytes);
  }

  /** As `takesNew`, for records that are committed without this replica. */
  takesMissed(group: GroupNumber): boolean {
    return this.#takesRecords(group, "missed", this.#comingBytes);
  }

  takesAwaited(group: GroupNumber, bytes: number): boolean {
    return this.#takesRecords(group, "awaited", this.#comingBytes + bytes);
  }

  /** Ends a burst of proposals. The first one is up to the proposer, who watches the storage. */
  takesProposed(group: GroupNumber): boolean {
    return this.#comingBytes === 0 || this.takesNew(group);
  }

  /** Counts records that were accepted. */
  count(bytes: number): void {
    this.#countedBytes = this.#comingBytes + bytes;
    this.#countedDrain = this.#drainCount();
  }

  get #comingBytes(): number {
    return this.#countedDrain === this.#drainCount() ? this.#countedBytes : 0;
  }
}
