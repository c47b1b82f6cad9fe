import {
  ALTERABLE_QUEUE_SETTINGS,
  CodedError,
  FIXED_QUEUE_SETTINGS,
  mapQueueSettings,
  QUEUE_RATE_RANGES,
  QUEUE_SETTINGS,
  type QueueSetting,
} from "@stratalog/base";
import { DRY_RUN_RULES, type DryRunOptions } from "../../core/options/dry-run.ts";
import { forbid, guard, guardSpelling, type Mistakes, warn } from "../../core/options/mistakes.ts";
import type { OptionRule, OptionSetOf } from "../../core/options/option-check.ts";
import {
  aText,
  either,
  flag,
  objectWith,
  oneOf,
  orForms,
  wholeNumberFrom,
} from "../../core/options/option-kind.ts";
import type { DeduplicationOptions } from "../../admin/topic-change-types.ts";
import type { NewQueue, QueueRate, QueueRetryOptions, QueueSettings } from "../queue-types.ts";

const FIXED = "it cannot be changed; create another queue";

const RATE_OPTIONS: OptionSetOf<QueueRate> = {
  owner: "a queue's rate",
  code: "INVALID_CONFIG",
  rules: {
    max: { kind: wholeNumberFrom(1, QUEUE_RATE_RANGES.max.max), isRequired: true },
    perMs: { kind: wholeNumberFrom(1, QUEUE_RATE_RANGES.perMs.max), isRequired: true },
  },
  mistakes: guard({ max: ["limit"], perMs: ["duration", "per", "windowMs", "intervalMs"] }),
};

function ruleOf(setting: QueueSetting): OptionRule {
  const isOptional = setting.stored === "if-set";
  if (setting.kind === "flag") return { kind: flag };
  if (setting.kind === "rate") {
    return { kind: orForms(objectWith("{ max, perMs }"), [false, null]), parts: RATE_OPTIONS };
  }
  if (setting.kind === "key") {
    const kind = oneOf("key", "none");
    return { kind: isOptional ? orForms(kind, [false, null]) : kind };
  }
  const kind = wholeNumberFrom(setting.range.min, setting.range.max);
  // Infinity removes a limit. It must not remove a duration whose absence means "not at all".
  const isLimit = isOptional && (setting.kind === "count" || setting.offWord === "forever");
  return { kind: isLimit ? orForms(kind, [Infinity, null]) : kind };
}

const RULES = mapQueueSettings(ALTERABLE_QUEUE_SETTINGS, "option", ruleOf);

/** Advice for a setting that is passed to a call which does not take it. */
export const SETTING_ADVICE = mapQueueSettings(QUEUE_SETTINGS, "option", ({ kind }) => {
  const calls = kind === "key" ? "createQueue" : "createQueue or alterQueue";
  return `it is a setting of the queue: pass it to ${calls}`;
});

const RETRY_OPTIONS: OptionSetOf<QueueRetryOptions> = {
  owner: "a queue's retry",
  code: "INVALID_CONFIG",
  rules: { attempts: RULES.attempts, backoffMs: RULES.backoffMs, maxBackoffMs: RULES.maxBackoffMs },
  mistakes: warn({
    attempts: ["retries", "maxRetries", "maxAttempts"],
    backoffMs: ["initialRetryTime", "delay"],
    maxBackoffMs: ["maxRetryTime"],
    retriable: "a queue cannot store a function; throw an error with retriable: false",
  }),
};

const DEDUPLICATION_OPTIONS: OptionSetOf<DeduplicationOptions> = {
  owner: "createQueue, deduplication",
  code: "INVALID_CONFIG",
  rules: { windowMs: { kind: wholeNumberFrom(1) } },
  mistakes: warn({ windowMs: ["window", "ttl", "ttlMs"], id: "pass it to queue.add" }),
};

const SETTING_MISTAKES: Mistakes = {
  ...warn({
    rate: ["rateLimit"],
    maxRunning: ["concurrency", "globalConcurrency", "maxAckPending"],
    maxRunningPerKey: ["groupConcurrency", "concurrencyPerKey"],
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
export const ALTER_QUEUE_OPTIONS: OptionSetOf<QueueSettings & DryRunOptions> = {
  owner: "alterQueue",
  code: "INVALID_CONFIG",
  rules: {
    ...RULES,
    retry: {
      kind: orForms(objectWith("an object"), [true, null], [false, { attempts: 1 }]),
      parts: RETRY_OPTIONS,
    },
    ...DRY_RUN_RULES,
  },
  mistakes: {
    ...SETTING_MISTAKES,
    ...warn(mapQueueSettings(FIXED_QUEUE_SETTINGS, "option", () => FIXED)),
    ...forbid({ unique: FIXED }),
    ...warn({ deletionProtection: "pass it to alterConfig for the queue's topic" }),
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
    deduplication: { kind: either(flag, objectWith("an object")), parts: DEDUPLICATION_OPTIONS },
    deletionProtection: { kind: flag },
    ...mapQueueSettings(FIXED_QUEUE_SETTINGS, "option", ruleOf),
    ...ALTER_QUEUE_OPTIONS.rules,
    ifNotExists: { kind: flag },
  },
  mistakes: {
    ...SETTING_MISTAKES,
    ...warn({
      unique: ["uniqueBy", "uniqueByKey"],
      fairBy: ["fair", "fairByKey", "groupBy"],
      debounce: 'to replace the waiting job of a key, write unique: "key"',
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
