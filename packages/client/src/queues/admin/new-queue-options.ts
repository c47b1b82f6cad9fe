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
import type { Mistakes } from "../../core/options/mistakes.ts";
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
const KEEP_DEAD = "write keepDeadMs, in milliseconds";

const RATE_OPTIONS: OptionSetOf<QueueRate> = {
  owner: "a queue's rate",
  code: "INVALID_CONFIG",
  rules: {
    max: { kind: wholeNumberFrom(1, QUEUE_RATE_RANGES.max.max), isRequired: true },
    perMs: { kind: wholeNumberFrom(1, QUEUE_RATE_RANGES.perMs.max), isRequired: true },
  },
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
export const SETTING_ADVICE: Mistakes = {
  ...mapQueueSettings(QUEUE_SETTINGS, "option", ({ kind }) => {
    const calls = kind === "key" ? "createQueue" : "createQueue or alterQueue";
    return `it is a setting of the queue: pass it to ${calls}`;
  }),
  retry: "pass attempts and backoffMs to createQueue or alterQueue",
  limiter: "pass rate: { max, perMs } to createQueue or alterQueue",
  removeOnFail: "pass keepDeadMs to createQueue or alterQueue",
  removeOnComplete: "pass removeDone to createQueue or alterQueue",
};

const RETRY_OPTIONS: OptionSetOf<QueueRetryOptions> = {
  owner: "a queue's retry",
  code: "INVALID_CONFIG",
  rules: { attempts: RULES.attempts, backoffMs: RULES.backoffMs, maxBackoffMs: RULES.maxBackoffMs },
  mistakes: { retriable: "a queue cannot store a function; throw an error with retriable: false" },
};

const DEDUPLICATION_OPTIONS: OptionSetOf<DeduplicationOptions> = {
  owner: "createQueue, deduplication",
  code: "INVALID_CONFIG",
  rules: { windowMs: { kind: wholeNumberFrom(1) } },
  mistakes: { id: "pass it to queue.add" },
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
    ...mapQueueSettings(FIXED_QUEUE_SETTINGS, "option", () => FIXED),
    from: FIXED,
    deletionProtection: "pass it to alterConfig for the queue's topic",
    paused: "call pauseQueue or resumeQueue",
    removeOnFail: KEEP_DEAD,
  },
};

/** Options of `createQueue`. */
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
    config: "create the topic first, or call alterConfig",
    debounce: 'to replace the waiting job of a key, write unique: "key"',
    removeOnFail: KEEP_DEAD,
    signal: "pass it in the second argument",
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
