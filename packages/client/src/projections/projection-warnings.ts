// Reports that a store has gone back, as it does in a rebuild or a failover.
import type { Logger } from "@stratalog/base";
import { partitionName } from "../core/topic-partition.ts";
import type { PositionKey } from "./offset-store.ts";

/** Compares a stored offset with the one that the store had before. */
export function warnIfGoneBack(
  logger: Logger,
  key: PositionKey,
  before: number,
  offset: number,
): void {
  if (offset >= before) return;
  logger.warn(
    { ...key, offset },
    `projection ${key.group}: the stored offset of ${partitionName(key)} has gone back from ` +
      `${before} to ${offset}, so the records from there on are applied again`,
  );
}

/** Warns if a partition's stored offset is behind the one that its group had before the start. */
export class LostPositionWarning {
  readonly #logger: Logger;
  readonly #key: PositionKey;
  readonly #committed: number;
  readonly #from: unknown;
  /** Set while only the first batch can tell whether a record is applied again. */
  #awaitsBatch = false;

  constructor(logger: Logger, key: PositionKey, committed: number, from: unknown) {
    this.#logger = logger;
    this.#key = key;
    this.#committed = committed;
    this.#from = from;
  }

  onFirstRead(stored: number): void {
    // With "earliest", the group's offset passes deleted records while the store keeps its 0.
    this.#awaitsBatch = stored === 0 && this.#from === "earliest";
    if (!this.#awaitsBatch && stored < this.#committed) this.#warn(stored);
  }

  onBatch(firstOffset: number): void {
    if (this.#awaitsBatch && firstOffset < this.#committed) this.#warn(0);
    this.#awaitsBatch = false;
  }

  #warn(offset: number): void {
    const key = this.#key;
    const committed = this.#committed;
    this.#logger.warn(
      { ...key, offset, committed },
      `projection ${key.group}: its group has handled ${partitionName(key)} up to offset ` +
        `${committed}, but its store has ${offset}, so the records from there on are applied again`,
    );
  }
}
