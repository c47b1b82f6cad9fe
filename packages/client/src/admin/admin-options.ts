import { signalOptions } from "../core/options/call-options.ts";
import { DRY_RUN_RULES } from "../core/options/dry-run.ts";
import { forbid, guard, guardSpelling, type Mistakes, warn } from "../core/options/mistakes.ts";
import type { OptionSet } from "../core/options/option-check.ts";
import {
  aFunction,
  aName,
  aText,
  checkedLater,
  flag,
  listOf,
  objectWith,
  orAsGiven,
  wholeNumberFrom,
} from "../core/options/option-kind.ts";

type Rules = OptionSet["rules"];

/** The rules of a call that changes nothing. */
export function readCall(owner: string, rules: Rules = {}, mistakes?: Mistakes): OptionSet {
  const base = signalOptions(owner, mistakes);
  return { ...base, rules: { ...rules, ...base.rules } };
}

/** The rules of a call that changes something, and has a dry run. */
export function changeCall(owner: string, rules: Rules = {}, mistakes?: Mistakes): OptionSet {
  const { validateOnly = DRY_RUN_RULES.validateOnly } = rules;
  return readCall(owner, { ...rules, ...DRY_RUN_RULES, validateOnly }, mistakes);
}

/** The rules of a call that changes something, and has no dry run. */
export function finalCall(owner: string, advice: string, rules: Rules = {}): OptionSet {
  return { ...readCall(owner, rules), refusesDryRun: advice };
}

const NUMBER = wholeNumberFrom(0);
const NUMBERS = { kind: orAsGiven(listOf(NUMBER, "a list of integers")) };
const NAMES = { kind: orAsGiven(listOf(aText, "a list of names")) };
const TEXT = { kind: orAsGiven(aText) };
const FLAG = { kind: orAsGiven(flag) };
const PARTITION_WORDS = warn({ partitions: ["partition", "partitionIds"] });

const SELECTED_PARTITIONS: Rules = { partitions: NUMBERS, partition: { kind: NUMBER } };
/** Without a misspelt selection of partitions, the call would change all of them. */
const SELECTION_MISTAKES = guard({ partitions: ["partitionIds"] });
const RESET_MISTAKES = { ...guardSpelling("topics"), ...SELECTION_MISTAKES };

/** These calls take any truthy `validateOnly` as a dry run. */
const REPLICA_CHANGE: Rules = { validateOnly: { kind: orAsGiven(DRY_RUN_RULES.dryRun.kind) } };

const RESET: Rules = {
  to: {
    kind: checkedLater('"earliest", "latest", { offset }, { timestamp } or { shift }'),
    isRequired: true,
  },
  topics: NAMES,
  topic: { kind: aText },
  ...SELECTED_PARTITIONS,
};

const NOT_BY_KEY = "records are deleted only from the start of a partition, up to `before`";

/** The rules of the last argument of each call of `Admin`. */
export const ADMIN_OPTIONS = {
  createTopic: changeCall("createTopic"),
  deleteTopic: changeCall("deleteTopic"),
  describeTopic: readCall("describeTopic"),
  listTopics: readCall(
    "listTopics",
    { prefix: TEXT, includeInternal: FLAG },
    warn({ includeInternal: ["internal"] }),
  ),
  addPartitions: changeCall("addPartitions"),
  alterConfig: changeCall("alterConfig"),
  describeTopicSizes: readCall(
    "describeTopicSizes",
    { prefix: TEXT, includeInternal: FLAG },
    warn({ includeInternal: ["internal"] }),
  ),
  listTopicClients: readCall("listTopicClients"),
  listOffsets: readCall("listOffsets"),
  deleteRecords: changeCall(
    "deleteRecords",
    {
      before: { kind: checkedLater('"latest", { offset } or { timestamp }'), isRequired: true },
      ...SELECTED_PARTITIONS,
    },
    { ...forbid({ key: NOT_BY_KEY, keys: NOT_BY_KEY, after: NOT_BY_KEY }), ...SELECTION_MISTAKES },
  ),
  importBatches: finalCall("importBatches", "listOffsets tells where the partition ends"),
  describeCompaction: readCall("describeCompaction", { partitions: NUMBERS }, PARTITION_WORDS),
  describeKeyIndex: readCall("describeKeyIndex"),
  describeErasure: readCall("describeErasure"),
  describeEnds: readCall("describeEnds", { partitions: NUMBERS }, PARTITION_WORDS),

  describeTopicArchive: readCall("describeTopicArchive", { partitions: NUMBERS }, PARTITION_WORDS),
  describeArchive: readCall("describeArchive", { topic: TEXT }),
  verifyArchive: readCall("verifyArchive", {
    deep: FLAG,
    onProgress: { kind: orAsGiven(aFunction) },
  }),
  takeOverArchive: changeCall("takeOverArchive", REPLICA_CHANGE),
  replaceArchive: changeCall("replaceArchive", REPLICA_CHANGE),

  listGroups: readCall("listGroups", { prefix: TEXT }),
  describeGroup: readCall("describeGroup"),
  groupLag: readCall("groupLag"),
  waitForGroup: readCall("waitForGroup", {
    to: { kind: checkedLater('the result of a write, or "end"'), isRequired: true },
    topic: { kind: aText },
  }),
  planOffsetReset: changeCall("planOffsetReset", RESET, RESET_MISTAKES),
  resetOffsets: changeCall("resetOffsets", RESET, RESET_MISTAKES),
  deleteGroup: changeCall("deleteGroup"),
  deleteOffsets: changeCall(
    "deleteOffsets",
    {
      topic: { kind: aName, isRequired: true },
      partitions: { kind: listOf(NUMBER, "a list of integers") },
      partition: { kind: NUMBER },
    },
    { ...forbid({ topics: 'pass one "topic" in each call' }), ...SELECTION_MISTAKES },
  ),
  commitOffsets: changeCall("commitOffsets"),

  createQueue: changeCall("createQueue"),
  alterQueue: changeCall("alterQueue"),
  pauseQueue: changeCall("pauseQueue"),
  resumeQueue: changeCall("resumeQueue"),
  deleteQueue: changeCall("deleteQueue"),
  listQueues: readCall("listQueues", { topic: TEXT }),
  describeQueue: readCall("describeQueue"),

  listTransactions: readCall("listTransactions", { prefix: TEXT, includeIdle: FLAG }),
  describeTransaction: readCall("describeTransaction"),
  abortTransaction: changeCall("abortTransaction"),

  describeCluster: readCall("describeCluster"),
  describeReplication: readCall("describeReplication"),
  describeBroker: readCall("describeBroker"),
  describeDrain: readCall("describeDrain"),
  startDrain: changeCall("startDrain"),
  endDrain: changeCall("endDrain"),
  describeScrub: readCall("describeScrub", { brokers: NUMBERS }),
  startScrub: finalCall("startScrub", "describeScrub tells when the next pass is due", {
    brokers: NUMBERS,
  }),
  describeUpgrade: readCall("describeUpgrade"),
  changeUpgrade: finalCall("changeUpgrade", "describeUpgrade tells what an upgrade waits for", {
    without: NUMBERS,
  }),

  describeRepairs: readCall("describeRepairs"),
  repairNow: finalCall("repairNow", "describeRepairs lists the repairs that wait"),
  rebalance: changeCall("rebalance", REPLICA_CHANGE),
  movePartition: changeCall("movePartition", REPLICA_CHANGE),
  cancelMove: changeCall("cancelMove"),
  decommissionBrokers: changeCall("decommissionBrokers", REPLICA_CHANGE),
  cancelDecommission: changeCall("cancelDecommission"),
  replaceBroker: changeCall("replaceBroker", { acceptLoss: FLAG, ...REPLICA_CHANGE }),
  alterReplicationFactor: changeCall("alterReplicationFactor", REPLICA_CHANGE),
} as const satisfies Record<string, OptionSet>;

/** The rules of the second argument of `alterConfig`. */
export const CONFIG_CHANGES: OptionSet = {
  owner: "alterConfig",
  code: "INVALID_REQUEST",
  isOptional: true,
  rules: {
    set: { kind: orAsGiven(objectWith("an object")) },
    reset: NAMES,
    deletionProtection: { kind: flag },
    ...DRY_RUN_RULES,
  },
  mistakes: warn({
    set: ["config", "configEntries", "settings"],
    reset: ["unset", "delete", "remove"],
  }),
};

/** The rules of the first argument of `listOffsets`. */
export const OFFSET_LOOKUP: OptionSet = {
  owner: "listOffsets",
  code: "INVALID_REQUEST",
  isOptional: true,
  rules: {
    topic: TEXT,
    partitions: NUMBERS,
    at: { kind: checkedLater('"earliest", "latest" or { timestamp }') },
  },
  mistakes: PARTITION_WORDS,
};
