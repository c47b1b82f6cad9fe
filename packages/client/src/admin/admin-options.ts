import { signalOptions } from "../core/options/call-options.ts";
import { DRY_RUN_RULES } from "../core/options/dry-run.ts";
import { type Mistakes, sameAdvice } from "../core/options/mistakes.ts";
import type { OptionSet } from "../core/options/option-check.ts";
import {
  aFunction,
  aName,
  aText,
  checkedLater,
  flag,
  listOf,
  objectWith,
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
  return readCall(owner, { ...rules, ...DRY_RUN_RULES }, mistakes);
}

/** The rules of a call that changes something, and has no dry run. */
export function finalCall(owner: string, advice: string, rules: Rules = {}): OptionSet {
  const noDryRun = `this call has no dry run; ${advice}`;
  return readCall(owner, rules, sameAdvice(Object.keys(DRY_RUN_RULES), noDryRun));
}

const NUMBER = wholeNumberFrom(0);
const NUMBERS = { kind: listOf(NUMBER, "a list of integers") };
const NAMES = { kind: listOf(aText, "a list of names") };
const TEXT_FILTER = { kind: aText, restricts: true };
const NUMBER_FILTER = { ...NUMBERS, restricts: true };
const FLAG = { kind: flag };

const SELECTED_PARTITIONS: Rules = {
  partitions: NUMBER_FILTER,
  partition: { kind: NUMBER, restricts: true, excludes: ["partitions"] },
};

const RESET: Rules = {
  to: {
    kind: checkedLater('"earliest", "latest", { offset }, { timestamp } or { shift }'),
    isRequired: true,
  },
  topics: { ...NAMES, restricts: true },
  topic: { ...TEXT_FILTER, excludes: ["topics"] },
  ...SELECTED_PARTITIONS,
};

const NOT_BY_KEY = "records are deleted only from the start of a partition, up to `before`";

/** The rules of the last argument of each call of `Admin`. */
export const ADMIN_OPTIONS = {
  createTopic: changeCall("createTopic"),
  deleteTopic: changeCall("deleteTopic", { now: FLAG, topicId: { kind: aName, restricts: true } }),
  listDeletedTopics: readCall("listDeletedTopics", { prefix: TEXT_FILTER }),
  undeleteTopic: changeCall("undeleteTopic"),
  describeTopic: readCall("describeTopic"),
  listTopics: readCall("listTopics", { prefix: TEXT_FILTER, includeInternal: FLAG }),
  addPartitions: changeCall("addPartitions"),
  alterConfig: changeCall("alterConfig"),
  describeTopicSizes: readCall("describeTopicSizes", {
    prefix: TEXT_FILTER,
    includeInternal: FLAG,
  }),
  listTopicClients: readCall("listTopicClients"),
  listOffsets: readCall("listOffsets"),
  deleteRecords: changeCall(
    "deleteRecords",
    {
      before: { kind: checkedLater('"latest", { offset } or { timestamp }'), isRequired: true },
      ...SELECTED_PARTITIONS,
    },
    sameAdvice(["key", "keys", "after"], NOT_BY_KEY),
  ),
  importBatches: finalCall("importBatches", "listOffsets tells where the partition ends"),
  describeCompaction: readCall("describeCompaction", { partitions: NUMBER_FILTER }),
  describeKeyIndex: readCall("describeKeyIndex"),
  describeErasure: readCall("describeErasure"),
  describeEnds: readCall("describeEnds", { partitions: NUMBER_FILTER }),

  describeTopicArchive: readCall("describeTopicArchive", { partitions: NUMBER_FILTER }),
  describeArchive: readCall("describeArchive", { topic: TEXT_FILTER }),
  verifyArchive: readCall("verifyArchive", {
    deep: FLAG,
    onProgress: { kind: aFunction },
  }),
  takeOverArchive: changeCall("takeOverArchive"),
  replaceArchive: changeCall("replaceArchive"),

  listGroups: readCall("listGroups", { prefix: TEXT_FILTER }),
  describeGroup: readCall("describeGroup"),
  groupLag: readCall("groupLag"),
  waitForGroup: readCall("waitForGroup", {
    to: { kind: checkedLater('the result of a write, or "end"'), isRequired: true },
    topic: { kind: aText },
  }),
  planOffsetReset: changeCall("planOffsetReset", RESET),
  resetOffsets: changeCall("resetOffsets", RESET),
  deleteGroup: changeCall("deleteGroup"),
  deleteOffsets: changeCall(
    "deleteOffsets",
    {
      topic: { kind: aName, isRequired: true },
      ...SELECTED_PARTITIONS,
    },
    { topics: 'pass one "topic" in each call' },
  ),
  commitOffsets: changeCall("commitOffsets"),

  createQueue: changeCall("createQueue"),
  alterQueue: changeCall("alterQueue"),
  pauseQueue: changeCall("pauseQueue"),
  resumeQueue: changeCall("resumeQueue"),
  deleteQueue: changeCall("deleteQueue"),
  listQueues: readCall("listQueues", { topic: TEXT_FILTER }),
  describeQueue: readCall("describeQueue"),

  listTransactions: readCall("listTransactions", { prefix: TEXT_FILTER, includeIdle: FLAG }),
  describeTransaction: readCall("describeTransaction"),
  abortTransaction: changeCall("abortTransaction"),

  describeCluster: readCall("describeCluster"),
  describeReplication: readCall("describeReplication"),
  describeBroker: readCall("describeBroker"),
  describeDrain: readCall("describeDrain"),
  startDrain: changeCall("startDrain"),
  endDrain: changeCall("endDrain"),
  describeScrub: readCall("describeScrub", { brokers: NUMBER_FILTER }),
  startScrub: finalCall("startScrub", "describeScrub tells when the next pass is due", {
    brokers: NUMBER_FILTER,
  }),
  describeUpgrade: readCall("describeUpgrade"),
  changeUpgrade: finalCall("changeUpgrade", "describeUpgrade tells what an upgrade waits for", {
    without: NUMBERS,
  }),

  describeRepairs: readCall("describeRepairs"),
  repairNow: finalCall("repairNow", "describeRepairs lists the repairs that wait"),
  rebalance: changeCall("rebalance"),
  movePartition: changeCall("movePartition"),
  cancelMove: changeCall("cancelMove"),
  decommissionBrokers: changeCall("decommissionBrokers"),
  cancelDecommission: changeCall("cancelDecommission"),
  replaceBroker: changeCall("replaceBroker", { acceptLoss: FLAG }),
  alterReplicationFactor: changeCall("alterReplicationFactor"),
} as const satisfies Record<string, OptionSet>;

/** The rules of the second argument of `alterConfig`. */
export const CONFIG_CHANGES: OptionSet = {
  owner: "alterConfig",
  code: "INVALID_REQUEST",
  rules: {
    set: { kind: objectWith("an object") },
    reset: NAMES,
    deletionProtection: { kind: flag },
    ...DRY_RUN_RULES,
  },
};

/** The rules of the first argument of `undeleteTopic`. */
export const TOPIC_TO_UNDELETE: OptionSet = {
  owner: "undeleteTopic",
  code: "INVALID_REQUEST",
  rules: {
    name: { kind: aName, isRequired: true },
    topicId: { kind: aName, restricts: true },
    as: { kind: aName },
    ...DRY_RUN_RULES,
  },
};

/** The rules of the first argument of `listOffsets`. */
export const OFFSET_LOOKUP: OptionSet = {
  owner: "listOffsets",
  code: "INVALID_REQUEST",
  rules: {
    topic: { kind: aText, isRequired: true },
    partitions: NUMBER_FILTER,
    at: { kind: checkedLater('"earliest", "latest" or { timestamp }') },
  },
};
