import type { ConsumedRecord } from "../../core/consumed-record.ts";
import type { OptionSetOf } from "../../core/options/option-check.ts";
import {
  aFunction,
  either,
  flag,
  numberFrom,
  objectWith,
  oneOf,
  orForms,
  orLeftOut,
  signal,
  aText,
} from "../../core/options/option-kind.ts";
import { isRetriable, type RetryPolicy } from "../../core/retry-policy.ts";
import type { WorkOrder } from "../../core/work-window.ts";
import type { CommitMode } from "./consumer-options.ts";

/** Passed to a handler with its record. */
export interface HandlerContext {
  /** 1 for the first call with this record in this run. */
  readonly attempt: number;
  /**
   * Aborts when the outcome no longer counts: the partition is lost, the handler took longer than
   * `timeoutMs` or `maxPollIntervalMs`, or the consumer closes or gives up the partition and has waited
   * `drainTimeoutMs`.
   */
  readonly signal: AbortSignal;
}

/** Handles one record. The record is done when the returned promise resolves. */
export type RecordHandler<Key, Value> = (
  record: ConsumedRecord<Key, Value>,
  context: HandlerContext,
) => unknown;

/** When a failed handler is called again. */
export interface RetryOptions {
  /** Calls for one record, the first one included. Default 5; 1 with `commit: "before"`. */
  readonly attempts?: number;
  /** Milliseconds before the second call; doubles, jittered by a fifth. Default 200. */
  readonly backoffMs?: number;
  /** Longest wait. Default 10,000. */
  readonly maxBackoffMs?: number;
  /**
   * Whether another call may succeed. Default: true, unless the error has `retriable: false`, as a
   * permanent CodedError does, for example that of a record that cannot be decoded.
   */
  readonly retriable?: (error: unknown) => boolean;
}

/** Where records go whose handler failed permanently. */
export interface DeadLetterOptions {
  /** Topic of the copies. Default: the record's topic with ".dlq" appended. */
  readonly topic?: string | ((topic: string) => string);
  /** Whether to create a missing topic, with as many partitions as the record's. Default true. */
  readonly create?: boolean;
  /** Milliseconds that storing one record may take. Default 30,000. */
  readonly timeoutMs?: number;
}

/** Options of `consumer.run`. */
export interface RunOptions<Key = Uint8Array, Value = Uint8Array> {
  /** Called for each record, which is done when the returned promise resolves. */
  readonly handler: RecordHandler<Key, Value>;
  /** Records handled at a time, over all partitions; 1 to 10,000. Default 1. */
  readonly concurrency?: number;
  /**
   * Which records are handled in order. Default "partition": all records of a partition, one after
   * the other. "key": records with the same key; others may run at the same time. "none": any
   * order.
   */
  readonly orderBy?: WorkOrder;
  /**
   * Records of a partition that may be in work, counted from the oldest that is not done; 1 to
   * 100,000. Default 1,000. After a crash at most this many finished records are handled again.
   */
  readonly readAhead?: number;
  /**
   * Milliseconds for one attempt. Then the handler's signal aborts, and the attempt has failed with
   * REQUEST_TIMED_OUT, so `retry` applies. The run does not wait for a handler that ignores its
   * signal. Default: no limit.
   */
  readonly timeoutMs?: number;
  /** When a failed handler is called again. */
  readonly retry?: RetryOptions;
  /**
   * Copies a record whose handler failed permanently to another topic, and continues. Default: the
   * run ends with the handler's error, and the record is not done.
   */
  readonly deadLetter?: boolean | DeadLetterOptions;
  /**
   * Milliseconds that handlers get to finish when their partition is revoked, the run ends or the
   * consumer closes; then their signals abort. Default 10,000; at a close, what its `timeoutMs`
   * allows, or 3,000 without one.
   */
  readonly drainTimeoutMs?: number;
  /** Ends the run with ABORTED. */
  readonly signal?: AbortSignal;
}

const RETRY_OPTIONS: OptionSetOf<RetryOptions> = {
  owner: "run, retry",
  code: "INVALID_CONFIG",
  rules: {
    attempts: { kind: numberFrom(1, 1_000_000), otherWords: ["retries", "maxRetries"] },
    backoffMs: { kind: numberFrom(0, 86_400_000), otherWords: ["initialRetryTime"] },
    maxBackoffMs: { kind: numberFrom(0, 86_400_000), otherWords: ["maxRetryTime"] },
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

/** The rules of the options, with the names that other clients use for them. */
export const RUN_OPTIONS: OptionSetOf<RunOptions> = {
  owner: "run",
  code: "INVALID_CONFIG",
  rules: {
    handler: { kind: aFunction, isRequired: true, otherWords: ["eachMessage", "eachRecord"] },
    concurrency: {
      kind: numberFrom(1, 10_000),
      otherWords: ["partitionsConsumedConcurrently"],
    },
    orderBy: { kind: oneOf("partition", "key", "none") },
    readAhead: { kind: numberFrom(1, 100_000) },
    timeoutMs: {
      kind: orLeftOut(numberFrom(1, 2 ** 31 - 1)),
      isNew: true,
      otherWords: ["timeout"],
    },
    retry: {
      kind: orForms(objectWith("an object"), [true, null], [false, { attempts: 1 }]),
      parts: RETRY_OPTIONS,
    },
    deadLetter: {
      kind: either(flag, objectWith("an object")),
      otherWords: ["dlq", "deadLetterQueue"],
      parts: DEAD_LETTER_OPTIONS,
    },
    drainTimeoutMs: { kind: numberFrom(0, 1_800_000) },
    signal: { kind: signal, otherWords: ["abortSignal"] },
  },
  refusesDryRun: true,
  elsewhere: {
    eachBatch: "iterate consumer.batches()",
    autoCommit: 'give "commit" to the consumer',
    autoCommitInterval: 'give "commitIntervalMs" to the consumer',
  },
  harmless: { autoCommit: true },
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
      retriable: retry?.retriable ?? isRetriable,
    },
    deadLetter: deadLetter === true ? {} : deadLetter === false ? undefined : deadLetter,
    drainTimeoutMs: options.drainTimeoutMs,
  };
}
