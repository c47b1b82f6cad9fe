import { DRY_RUN_RULES } from "../core/options/dry-run.ts";
import type { OptionSetOf } from "../core/options/option-check.ts";
import {
  aText,
  either,
  flag,
  numberFrom,
  objectWith,
  orForms,
  wholeNumberFrom,
} from "../core/options/option-kind.ts";
import type {
  DeduplicationOptions,
  ErasureOptions,
  NewTopic,
  TieredStorageOptions,
} from "./admin-types.ts";

/** NaN is what `Number` makes of an environment variable that is not set. */
const COUNT = orForms(numberFrom(0), [Number.NaN, null]);

const FLAG_OR_OBJECT = either(flag, objectWith("an object"));

const DEDUPLICATION_OPTIONS: OptionSetOf<DeduplicationOptions> = {
  owner: "createTopic, deduplication",
  code: "INVALID_REQUEST",
  rules: { windowMs: { kind: wholeNumberFrom(1) } },
  mistakes: { enabled: "write deduplication: true or false" },
};

const ERASURE_OPTIONS: OptionSetOf<ErasureOptions> = {
  owner: "createTopic, erasure",
  code: "INVALID_REQUEST",
  rules: { withinMs: { kind: wholeNumberFrom(1_000), isRequired: true } },
};

const TIERED_STORAGE_OPTIONS: OptionSetOf<TieredStorageOptions> = {
  owner: "createTopic, tieredStorage",
  code: "INVALID_REQUEST",
  rules: {
    localRetentionMs: { kind: wholeNumberFrom(-2) },
    localRetentionBytes: { kind: wholeNumberFrom(-2) },
    uploadIntervalMs: { kind: wholeNumberFrom(1_000, 86_400_000) },
  },
  mistakes: { enabled: "write tieredStorage: true or false" },
};

/** Options of `createTopic`. */
export const NEW_TOPIC_OPTIONS: OptionSetOf<NewTopic> = {
  owner: "createTopic",
  code: "INVALID_REQUEST",
  rules: {
    name: { kind: aText, isRequired: true },
    // The broker checks the upper limit.
    partitions: { kind: COUNT },
    replicationFactor: { kind: COUNT },
    config: { kind: objectWith("an object") },
    keyIndex: { kind: flag },
    erasure: { kind: objectWith("{ withinMs }"), parts: ERASURE_OPTIONS },
    deduplication: { kind: FLAG_OR_OBJECT, parts: DEDUPLICATION_OPTIONS },
    removeDone: { kind: flag },
    tieredStorage: { kind: FLAG_OR_OBJECT, parts: TIERED_STORAGE_OPTIONS },
    compressionDelayMs: { kind: wholeNumberFrom(-1) },
    deletionProtection: { kind: flag },
    ifNotExists: { kind: flag },
    ...DRY_RUN_RULES,
  },
  mistakes: {
    compression: "choose a codec in producer(), or set compressionDelayMs for closed segments",
    retentionMs: 'set "retention.ms" in config',
    signal: "pass it in the second argument",
    topics: "call it once for each topic",
  },
};
