import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { OptionSetOf } from "../core/options/option-check.ts";
import {
  aFunction,
  either,
  flag,
  numberFrom,
  objectWith,
  oneOf,
  orForms,
  signal,
  aText,
} from "../core/options/option-kind.ts";
import { deservesAnotherAttempt, type RetryPolicy } from "../handlers/core/retry-policy.ts";
import type { WorkOrder } from "./core/work-window.ts";
import type { CommitMode } from "./consumer-options.ts";

/** The second argument of a record handler. */
export interface HandlerContext {
  /** The number of this attempt, starting at 1. The count starts again in each run. */
  readonly attempt: number;
  /**
   * Aborts when the handler's result no longer counts. That happens when the partition is lost,
   * when the handler exceeds `timeoutMs` or `maxPollIntervalMs`, and when `drainTimeoutMs` expires
   * during a rebalance or shutdown.
   */
  readonly signal: AbortSignal;
}

/** Processes one record. The record is done when the function returns, or its promise resolves. */
export type RecordHandler<Key, Value, Null extends null = null> = (
  record: ConsumedRecord<Key, Value, Null>,
  context: HandlerContext,
) => unknown;

/** How a handler that has failed is retried. */
export interface RetryOptions {
  /**
   * The maximum number of attempts for one record, including the first. Default: 5, or 1 with
   * `commit: "before"`, or unlimited in a projection.
   */
  readonly attempts?: number;
  /**
   * The delay before the first retry, in milliseconds. It doubles with each retry, and has 20%
   * jitter. Default: 200.
   */
  readonly backoffMs?: number;
  /** The longest delay between two attempts, in milliseconds. Default: 10,000. */
  readonly maxBackoffMs?: number;
  /**
   * Decides whether an error is worth retrying. Default: every error is, unless it has `retriable:
   * false`, as SERDE_FAILED does; a call that was only interrupted or lost a race is retried too.
   */
  readonly retriable?: (error: unknown) => boolean;
}

/** Where records go when their handler has failed permanently. */
export interface DeadLetterOptions {
  /**
   * The name of the dead-letter topic, or a function that derives it from the record's topic.
   * Default: the record's topic with ".dlq" appended.
   */
  readonly topic?: string | ((topic: string) => string);
  /**
   * Creates the dead-letter topic if it is missing, with as many partitions as the record's topic.
   * Default: true.
   */
  readonly create?: boolean;
  /** How long storing one dead letter may take, in milliseconds. Default: 30,000. */
  readonly timeoutMs?: number;
}

/** The options of {@link Consumer.run}. */
export interface RunOptions<Key = Uint8Array, Value = Uint8Array, Null extends null = null> {
  /**
   * Called for each record. The record is done when the handler returns, or its promise resolves.
   */
  readonly handler: RecordHandler<Key, Value, Null>;
  /**
   * How many records are processed at a time, across all partitions, from 1 to 10,000. Default: 1.
   */
  readonly concurrency?: number;
  /**
   * Which records must be processed in order: all records of a "partition", only records with the
   * same "key", or "none". Default: "partition".
   */
  readonly orderBy?: WorkOrder;
  /**
   * How many records processing may get ahead of a partition's oldest unfinished record, from 1 to
   * 100,000. This also limits how many finished records wait for their commit, and so are repeated
   * after a crash. Default: 1,000.
   */
  readonly readAhead?: number;
  /**
   * How long one attempt may take, in milliseconds. After that, the handler's signal aborts, and
   * the attempt fails with REQUEST_TIMED_OUT and may be retried. The run does not wait for a
   * handler that ignores its signal. Default: no limit.
   */
  readonly timeoutMs?: number;
  /** How a handler that has failed is retried. */
  readonly retry?: RetryOptions;
  /**
   * Copies a record to a dead-letter topic when its handler has failed permanently, and continues.
   * Without this option, the run rejects with the handler's error and the record is not done.
   * Default: false.
   */
  readonly deadLetter?: boolean | DeadLetterOptions;
  /**
   * How long running handlers get to finish when their partition is revoked, the run ends or the
   * consumer closes, in milliseconds. After that, their signals abort. Default: 25,000, or what the
   * `timeoutMs` of `close` allows; 10,000 in a rebalance.
   */
  readonly drainTimeoutMs?: number;
  /** Aborting this signal makes the run reject with ABORTED. */
  readonly signal?: AbortSignal | undefined;
}

/** The rules of the option `retry`. */
export const RETRY_OPTIONS: OptionSetOf<RetryOptions> = {
  owner: "run, retry",
  code: "INVALID_CONFIG",
  rules: {
    attempts: { kind: numberFrom(1, 1_000_000) },
    backoffMs: { kind: numberFrom(0, 86_400_000) },
    maxBackoffMs: { kind: numberFrom(0, 86_400_000) },
    retriable: { kind: aFunction },
  },
};

const DEAD_LETTER_OPTIONS: OptionSetOf<DeadLetterOptions> = {
  owner: "run, deadLetter",
  code: "INVALID_CONFIG",
  rules: {
    topic: { kind: either(aText, aFunction) },
    create: { kind: flag },
    timeoutMs: { kind: numberFrom(1, 600_000) },
  },
};

/** The rules of the options. */
export const RUN_OPTIONS: OptionSetOf<RunOptions> = {
  owner: "run",
  code: "INVALID_CONFIG",
  rules: {
    handler: { kind: aFunction, isRequired: true },
    concurrency: { kind: numberFrom(1, 10_000) },
    orderBy: { kind: oneOf("partition", "key", "none") },
    readAhead: { kind: numberFrom(1, 100_000) },
    timeoutMs: { kind: orForms(numberFrom(1, 2 ** 31 - 1), [0, null], [Infinity, null]) },
    retry: {
      kind: orForms(objectWith("an object"), [true, null], [false, { attempts: 1 }]),
      parts: RETRY_OPTIONS,
    },
    deadLetter: { kind: either(flag, objectWith("an object")), parts: DEAD_LETTER_OPTIONS },
    drainTimeoutMs: { kind: numberFrom(0, 1_800_000) },
    signal: { kind: signal },
  },
  mistakes: {
    autoCommit: 'set "commit" in log.consumer',
    autoCommitInterval: 'set "commitIntervalMs" in log.consumer',
    eachBatch: "iterate consumer.batches()",
  },
};

/** The options with defaults filled in. */
export interface RunSettings {
  readonly concurrency: number;
  readonly orderBy: WorkOrder;
  readonly readAhead: number;
  readonly timeoutMs: number | undefined;
  readonly retry: RetryPolicy;
  readonly deadLetter: DeadLetterOptions | undefined;
  /** Undefined when it was not set, because its default depends on why the handlers must end. */
  readonly drainTimeoutMs: number | undefined;
}

/** Fills in defaults of checked options. */
export function runSettings<Key, Value>(
  options: Omit<RunOptions<Key, Value>, "handler">,
  commit: CommitMode,
): RunSettings {
  const { retry, deadLetter } = options;
  return {
    concurrency: options.concurrency ?? 1,
    orderBy: options.orderBy ?? "partition",
    readAhead: options.readAhead ?? 1_000,
    timeoutMs: options.timeoutMs,
    retry: {
      attempts: retry?.attempts ?? (commit === "before" ? 1 : 5),
      backoffMs: retry?.backoffMs ?? 200,
      maxBackoffMs: retry?.maxBackoffMs ?? 10_000,
      retriable: retry?.retriable ?? deservesAnotherAttempt,
    },
    deadLetter: deadLetter === true ? {} : deadLetter === false ? undefined : deadLetter,
    drainTimeoutMs: options.drainTimeoutMs,
  };
}
