import { CodedError } from "@stratalog/base";
import { DRY_RUN_RULES, type DryRunOptions } from "../../core/options/dry-run.ts";
import { forbid, guard, guardSpelling, type Mistakes, warn } from "../../core/options/mistakes.ts";
import type { OptionSetOf } from "../../core/options/option-check.ts";
import {
  aText,
  flag,
  objectWith,
  oneOf,
  orForms,
  wholeNumberFrom,
} from "../../core/options/option-kind.ts";
import type { NewQueue, QueueRate, QueueRetryOptions, QueueSettings } from "./queue-types.ts";
import { LOCK_MS } from "./work-options.ts";

const FIXED = "it cannot be changed; create another queue";

const ATTEMPTS = wholeNumberFrom(1, 10_000);
const WAIT_MS = wholeNumberFrom(0);
const JOB_COUNT = wholeNumberFrom(1, 1_000_000);
const DAY_MS = 86_400_000;

const RATE_OPTIONS: OptionSetOf<QueueRate> = {
  owner: "a queue's rate",
  code: "INVALID_CONFIG",
  rules: {
    max: { kind: JOB_COUNT, isRequired: true },
    perMs: { kind: wholeNumberFrom(1, DAY_MS), isRequired: true },
  },
  mistakes: guard({ max: ["limit"], perMs: ["duration", "per", "windowMs", "intervalMs"] }),
};

const REPLACING = 'to replace the waiting job of a key, write unique: "key"';

const RETRY_OPTIONS: OptionSetOf<QueueRetryOptions> = {
  owner: "a queue's retry",
  code: "INVALID_CONFIG",
  rules: {
    attempts: { kind: ATTEMPTS },
    backoffMs: { kind: WAIT_MS },
    maxBackoffMs: { kind: WAIT_MS },
  },
  mistakes: warn({
    attempts: ["retries", "maxRetries", "maxAttempts"],
    backoffMs: ["initialRetryTime", "delay"],
    maxBackoffMs: ["maxRetryTime"],
    retriable: "a queue cannot store a function; throw an error with retriable: false",
  }),
};

const SETTING_MISTAKES: Mistakes = {
  ...warn({
    rate: ["rateLimit"],
    maxRunning: ["concurrency", "globalConcurrency", "maxAckPending"],
    limiter: "write rate: { max, perMs }",
    removeOnFail: "write keepDeadMs, in milliseconds",
  }),
  ...guard({
    lockMs: ["lockDuration", "visibilityTimeout", "ackWait"],
    attempts: ["maxAttempts", "retries", "maxDeliver", "maxReceiveCount"],
    backoffMs: ["backoff"],
    maxBackoffMs: ["backoffMaxMs"],
    holdsRecords: ["hold"],
    removeDone: ["removeOnComplete"],
  }),
};

/** The rules of the changes of `alterQueue`. */
export const QUEUE_SETTINGS: OptionSetOf<QueueSettings & DryRunOptions> = {
  owner: "alterQueue",
  code: "INVALID_CONFIG",
  rules: {
    lockMs: { kind: LOCK_MS },
    attempts: { kind: ATTEMPTS },
    backoffMs: { kind: WAIT_MS },
    maxBackoffMs: { kind: WAIT_MS },
    retry: {
      kind: orForms(objectWith("an object"), [true, null], [false, { attempts: 1 }]),
      parts: RETRY_OPTIONS,
    },
    holdsRecords: { kind: flag },
    removeDone: { kind: flag },
    rate: { kind: orForms(objectWith("{ max, perMs }"), [false, null]), parts: RATE_OPTIONS },
    maxRunning: { kind: orForms(JOB_COUNT, [Infinity, null]) },
    keepDeadMs: { kind: orForms(wholeNumberFrom(1_000, 3_660 * DAY_MS), [Infinity, null]) },
    ...DRY_RUN_RULES,
  },
  mistakes: {
    ...SETTING_MISTAKES,
    ...forbid({ unique: FIXED }),
    ...guard({ orderBy: FIXED, from: FIXED, paused: "call pauseQueue or resumeQueue" }),
  },
};

/** Options of `createQueue`, with the names that other clients use for them. */
export const NEW_QUEUE_OPTIONS: OptionSetOf<NewQueue> = {
  owner: "createQueue",
  code: "INVALID_CONFIG",
  rules: {
    name: { kind: aText, isRequired: true },
    topic: { kind: aText },
    partitions: { kind: wholeNumberFrom(1, 2_000) },
    replicationFactor: { kind: wholeNumberFrom(1, 65_535) },
    from: { kind: oneOf("earliest", "latest") },
    orderBy: { kind: oneOf("key", "none") },
    unique: { kind: orForms(oneOf("key", "none"), [false, null]) },
    ...QUEUE_SETTINGS.rules,
    ifNotExists: { kind: flag },
  },
  mistakes: {
    ...SETTING_MISTAKES,
    ...warn({
      unique: ["uniqueBy", "uniqueByKey"],
      deduplication: REPLACING,
      debounce: REPLACING,
      signal: "pass it in the second argument",
    }),
    ...guardSpelling("topic", "from", "ifNotExists"),
    ...guard({
      name: ["queue"],
      partitions: ["numPartitions", "partitionCount"],
      replicationFactor: ["replicas"],
      orderBy: ["fifo", "ordered", "order", "orderByKey", "orderedByKey", "fifoByKey"],
      config: "create the topic first, or call alterConfig",
    }),
  },
};

/** The settings with those of `retry` at the top level. Throws if the two contradict each other. */
export function withRetrySettings<Settings extends QueueSettings>(settings: Settings): Settings {
  const { retry } = settings;
  if (retry === undefined) return settings;
  const valueOf = (name: keyof QueueRetryOptions): number | undefined => {
    const [outer, inner] = [settings[name], retry[name]];
    if (outer === undefined || inner === undefined || outer === inner) return inner ?? outer;
    const message = `${name} is ${outer}, but retry.${name} is ${inner}; set only one of the two`;
    throw new CodedError("INVALID_CONFIG", message);
  };
  return {
    ...settings,
    attempts: valueOf("attempts"),
    backoffMs: valueOf("backoffMs"),
    maxBackoffMs: valueOf("maxBackoffMs"),
  };
}
