import { CodedError } from "@stratalog/base";
import { NO_KEY_FILTER } from "../core/options/call-options.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { OptionSetOf } from "../core/options/option-check.ts";
import { aFunction, objectWith, wholeNumberFrom } from "../core/options/option-kind.ts";
import { READ_ORDER } from "../fetch/time-order.ts";
import { CONSUMER_OPTIONS, type GroupConsumerOptions } from "../groups/consumer-options.ts";
import {
  type HandlerContext,
  RETRY_OPTIONS,
  type RetryOptions,
  RUN_OPTIONS,
} from "../groups/run-options.ts";
import { REPLAY_START, type ReplayPoint } from "../replay/replay-options.ts";
import type { OffsetStore } from "./offset-store.ts";

/** The options of {@link Stratalog.project}. */
export interface ProjectOptions<
  Tx = unknown,
  Key = Uint8Array,
  Value = Uint8Array,
  Null extends null = null,
> extends Pick<
    GroupConsumerOptions<Key, Value>,
    "group" | "key" | "value" | "instanceId" | "sessionTimeoutMs" | "bufferBytes"
  > {
  /** The topics to read. They do not have to exist yet. */
  readonly topics: readonly string[];
  /**
   * "time" merges all partitions as in a replay. One instance then works, and the others stand by.
   * Default: "partition", an order only within each.
   */
  readonly orderBy?: "partition" | "time" | undefined;
  /** Keeps the positions, such as `postgresOffsets(pool)` of `@stratalog/client/postgres`. */
  readonly store: OffsetStore<Tx>;
  /**
   * Applies consecutive records of one partition, or in time order of all, including tombstones.
   * What it changes through `tx` happens exactly once. Its other effects may repeat.
   */
  readonly apply: (
    records: ConsumedRecord<Key, Value, Null>[],
    tx: Tx,
    context: HandlerContext,
  ) => unknown;
  /** The most records in one transaction, except that no stored batch is split. Default: 500. */
  readonly max?: number | undefined;
  /**
   * Where a projection without stored positions starts, as in a replay. A time stands for the first
   * record at or after it. Default: offset 0, so the projection fails if the first records were
   * deleted, unless you pass "earliest".
   */
  readonly from?: "earliest" | "latest" | ReplayPoint | undefined;
  /** How a failed transaction is retried. Default: as in `run`, but with unlimited attempts. */
  readonly retry?: RetryOptions | undefined;
  /** How long one transaction may take before it is retried, in milliseconds. Default: 60,000. */
  readonly timeoutMs?: number | undefined;
  /** Aborting this signal closes the projection. */
  readonly signal?: AbortSignal | undefined;
}

const { group, topics, key, value, instanceId, sessionTimeoutMs, bufferBytes, signal } =
  CONSUMER_OPTIONS.rules;

/** The rules of the options. */
export const PROJECT_OPTIONS: OptionSetOf<ProjectOptions> = {
  owner: "project",
  code: "INVALID_CONFIG",
  rules: {
    group: { ...group, isRequired: true },
    topics: { kind: topics.kind, isRequired: true },
    orderBy: { kind: READ_ORDER },
    store: {
      kind: objectWith("an offset store, such as postgresOffsets(pool)", "advance"),
      isRequired: true,
    },
    apply: { kind: aFunction, isRequired: true },
    max: { kind: wholeNumberFrom(1) },
    from: { kind: REPLAY_START },
    retry: { ...RUN_OPTIONS.rules.retry, parts: { ...RETRY_OPTIONS, owner: "project, retry" } },
    timeoutMs: { kind: wholeNumberFrom(1, 2 ** 31 - 1) },
    key,
    value,
    instanceId,
    sessionTimeoutMs,
    bufferBytes,
    signal,
  },
  mistakes: {
    concurrency: "start several projections with the same group",
    deadLetter: "a projection skips no record, unless apply catches the error",
    keys: NO_KEY_FILTER,
  },
};

/** Throws INVALID_CONFIG for options that do not go together. */
export function checkProjection(
  options: Omit<ProjectOptions<unknown, unknown, unknown>, "apply">,
): void {
  const { from, topics, orderBy } = options;
  if (typeof from === "object" && !("timestamp" in from) && new Set(topics).size > 1) {
    const message = "project: offsets and cursors belong to one topic: pass a timestamp as from";
    throw new CodedError("INVALID_CONFIG", message);
  }
  if (orderBy !== "time") return;
  if (options.topics.length === 0)
    throw new CodedError("INVALID_CONFIG", "project: topics is empty");
  if (typeof options.store.advanceAll !== "function") {
    const message =
      'project: orderBy "time" needs a store with advanceAll, such as postgresOffsets';
    throw new CodedError("INVALID_CONFIG", message);
  }
  for (const option of ["instanceId", "sessionTimeoutMs"] as const) {
    const message = `project: remove ${option}, because instances in time order join no group`;
    if (options[option] !== undefined) throw new CodedError("INVALID_CONFIG", message);
  }
}
