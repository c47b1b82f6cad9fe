import type { OptionSetOf } from "../../core/options/option-check.ts";
import { flag, numberFrom, wholeNumberFrom } from "../../core/options/option-kind.ts";

/** The size of the batches that `batches` delivers. */
export interface BatchOptions {
  /**
   * The most records in one batch. Stored batches of one partition are joined or split to reach it.
   * Default: each batch is one stored batch, or has up to 500 records if `maxWaitMs` is set.
   */
  readonly max?: number | undefined;
  /**
   * How long a fetched record may wait for its batch to fill, in milliseconds. Default: 0, so a
   * batch has the records that have already arrived.
   */
  readonly maxWaitMs?: number | undefined;
  /**
   * Never splits a stored batch, so the events of one append stay together. A batch may then exceed
   * `max`, and a rebalance, pause or seek does not end it early. Default: false.
   */
  readonly whole?: boolean | undefined;
}

/** How many records a reader takes at a time. */
export interface BatchSize {
  readonly max: number;
  /** Whether batches are filled to `max`. Otherwise stored batches are joined only where cheap. */
  readonly isExact: boolean;
  /** Whether the application relies on getting all of each stored batch, even beyond `max`. */
  readonly isWhole: boolean;
  readonly maxWaitMs: number;
}

/** One stored batch at a time. */
export const AS_STORED: BatchSize = { max: 1, isExact: false, isWhole: false, maxWaitMs: 0 };

/**
 * For a reader of single records. It is enough to make the cost of a batch negligible, and lets
 * the reader move on to the next partition soon.
 */
export const ANY_SIZE: BatchSize = { ...AS_STORED, max: 256 };

const MAX_DEFAULT = 500;
/** Longer timers overflow. */
const WAIT_MS_MAX = 2 ** 31 - 1;

/** The rules of the options. */
export const BATCH_OPTIONS: OptionSetOf<BatchOptions> = {
  owner: "batches",
  code: "INVALID_REQUEST",
  rules: {
    max: { kind: wholeNumberFrom(1) },
    maxWaitMs: { kind: numberFrom(0, WAIT_MS_MAX) },
    whole: { kind: flag },
  },
  mistakes: {
    maxBytes: 'the reader\'s option "bufferBytes" limits the bytes',
    signal: "pass it to log.consumer or log.replay",
  },
};

/** The size that checked options ask for. */
export function batchSizeOf({ max, maxWaitMs, whole: isWhole = false }: BatchOptions): BatchSize {
  if (max === undefined && maxWaitMs === undefined) return { ...AS_STORED, isWhole };
  return { max: max ?? MAX_DEFAULT, isExact: true, isWhole, maxWaitMs: maxWaitMs ?? 0 };
}
