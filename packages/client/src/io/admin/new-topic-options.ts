import { DRY_RUN_RULES } from "../../core/options/dry-run.ts";
import type { OptionSetOf } from "../../core/options/option-check.ts";
import {
  aText,
  either,
  flag,
  numberFrom,
  objectWith,
  orForms,
  wholeNumberFrom,
} from "../../core/options/option-kind.ts";
import type { DeduplicationOptions, NewTopic, TieredStorageOptions } from "./admin-types.ts";

/** NaN is what `Number` makes of an environment variable that is not set. */
const COUNT = orForms(numberFrom(0), [Number.NaN, null]);

const FLAG_OR_OBJECT = either(flag, objectWith("an object"));

const DEDUPLICATION_OPTIONS: OptionSetOf<DeduplicationOptions> = {
  owner: "createTopic, deduplication",
  code: "INVALID_REQUEST",
  rules: { windowMs: { kind: wholeNumberFrom(1), otherWords: ["window", "ttl", "ttlMs"] } },
  elsewhere: { enabled: "write deduplication: true or false" },
};

const TIERED_STORAGE_OPTIONS: OptionSetOf<TieredStorageOptions> = {
  owner: "createTopic, tieredStorage",
  code: "INVALID_REQUEST",
  rules: {
    localRetentionMs: { kind: wholeNumberFrom(-2) },
    localRetentionBytes: { kind: wholeNumberFrom(-2) },
    uploadIntervalMs: { kind: wholeNumberFrom(1_000, 86_400_000) },
  },
  elsewhere: { enabled: "write tieredStorage: true or false" },
};

/** Options of `createTopic`, with the names that other clients use for them. */
export const NEW_TOPIC_OPTIONS: OptionSetOf<NewTopic> = {
  owner: "createTopic",
  code: "INVALID_REQUEST",
  rules: {
    name: { kind: aText, isRequired: true, otherWords: ["topic"] },
    // The broker checks the upper limit.
    partitions: { kind: COUNT, otherWords: ["numPartitions", "partitionCount"] },
    replicationFactor: { kind: COUNT, otherWords: ["replicas"] },
    config: { kind: objectWith("an object"), otherWords: ["configs", "configEntries", "settings"] },
    keyIndex: { kind: flag, isNew: true, otherWords: ["indexKeys", "index"] },
    deduplication: {
      kind: FLAG_OR_OBJECT,
      isNew: true,
      otherWords: ["dedup", "deduplicate", "messageIds", "messageIdWindowMs"],
      parts: DEDUPLICATION_OPTIONS,
    },
    removeDone: { kind: flag, isNew: true, otherWords: ["removeOnComplete"] },
    tieredStorage: {
      kind: FLAG_OR_OBJECT,
      isNew: true,
      otherWords: ["archive", "remoteStorage"],
      parts: TIERED_STORAGE_OPTIONS,
    },
    ifNotExists: { kind: flag },
    ...DRY_RUN_RULES,
    validateOnly: { kind: DRY_RUN_RULES.validateOnly.kind },
  },
  elsewhere: { topics: "call it once for each topic" },
  hints: { signal: "pass it in the second argument", retentionMs: 'set "retention.ms" in config' },
};
