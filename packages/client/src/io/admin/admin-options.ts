import { signalOptions } from "../../core/options/call-options.ts";
import { DRY_RUN_RULES } from "../../core/options/dry-run.ts";
import type { OptionSet } from "../../core/options/option-check.ts";
import {
  aFunction,
  aText,
  checkedLater,
  flag,
  listOf,
  objectWith,
  wholeNumberFrom,
} from "../../core/options/option-kind.ts";

type Rules = OptionSet["rules"];

/** The rules of a call that changes nothing. */
export function readCall(owner: string, rules: Rules = {}): OptionSet {
  const base = signalOptions(owner);
  return { ...base, rules: { ...rules, ...base.rules } };
}

/** The rules of a call that changes something, and has a dry run. */
export function changeCall(owner: string, rules: Rules = {}): OptionSet {
  const { validateOnly = DRY_RUN_RULES.validateOnly } = rules;
  return readCall(owner, { ...rules, ...DRY_RUN_RULES, validateOnly });
}

/** The rules of a call that changes something, and has no dry run. */
export function finalCall(owner: string, advice: string, rules: Rules = {}): OptionSet {
  return { ...readCall(owner, rules), refusesDryRun: advice };
}

const NUMBER = wholeNumberFrom(0);
const NUMBERS = listOf(NUMBER, "a list of integers");
const PARTITIONS = { kind: NUMBERS, otherWords: ["partition", "partitionIds"] };
const PREFIX = { kind: aText };

/** Without a misspelt selection of partitions, the call would change all of them. */
const SELECTED_PARTITIONS: Rules = {
  partitions: { kind: NUMBERS, otherWords: ["partitionIds"], limitsChange: true },
  partition: { kind: NUMBER, isNew: true },
};

/** These calls took any truthy `validateOnly` before their options were checked. */
const REPLICA_CHANGE: Rules = { validateOnly: { kind: DRY_RUN_RULES.validateOnly.kind } };

const RESET: Rules = {
  to: {
    kind: checkedLater('"earliest", "latest", { offset }, { timestamp } or { shift }'),
    isRequired: true,
  },
  topics: { kind: listOf(aText, "a list of names"), limitsChange: true },
  topic: { kind: aText, isNew: true },
  ...SELECTED_PARTITIONS,
};

const NOT_BY_KEY = "records are deleted only from the start of a partition, up to `before`";

/** The rules of the last argument of each call of `Admin`. */
export const ADMIN_OPTIONS = {
  createTopic: changeCall("createTopic"),
  deleteTopic: changeCall("deleteTopic"),
  describeTopic: readCall("describeTopic"),
  listTopics: readCall("listTopics", {
    prefix: PREFIX,
    includeInternal: { kind: flag, otherWords: ["internal"] },
  }),
  addPartitions: changeCall("addPartitions"),
  alterConfig: changeCall("alterConfig"),
  listTopicClients: readCall("listTopicClients"),
  listOffsets: readCall("listOffsets"),
  deleteRecords: {
    ...changeCall("deleteRecords", {
      before: { kind: checkedLater('"latest", { offset } or { timestamp }'), isRequired: true },
      ...SELECTED_PARTITIONS,
    }),
    refused: { key: NOT_BY_KEY, keys: NOT_BY_KEY, after: NOT_BY_KEY },
  },
  importBatches: finalCall("importBatches", "listOffsets tells where the partition ends"),
  describeCompaction: readCall("describeCompaction", { partitions: PARTITIONS }),
  describeKeyIndex: readCall("describeKeyIndex"),
  describeEnds: readCall("describeEnds", { partitions: PARTITIONS }),

  describeTopicArchive: readCall("describeTopicArchive", { partitions: PARTITIONS }),
  describeArchive: readCall("describeArchive", { topic: { kind: aText } }),
  verifyArchive: readCall("verifyArchive", {
    deep: { kind: flag },
    onProgress: { kind: aFunction },
  }),
  takeOverArchive: changeCall("takeOverArchive", REPLICA_CHANGE),
  replaceArchive: changeCall("replaceArchive", REPLICA_CHANGE),

  listGroups: readCall("listGroups", { prefix: PREFIX }),
  describeGroup: readCall("describeGroup"),
  groupLag: readCall("groupLag"),
  planOffsetReset: changeCall("planOffsetReset", RESET),
  resetOffsets: changeCall("resetOffsets", RESET),
  deleteGroup: changeCall("deleteGroup"),
  commitOffsets: changeCall("commitOffsets"),

  createQueue: changeCall("createQueue"),
  alterQueue: changeCall("alterQueue"),
  pauseQueue: changeCall("pauseQueue"),
  resumeQueue: changeCall("resumeQueue"),
  deleteQueue: changeCall("deleteQueue"),
  listQueues: readCall("listQueues", { topic: { kind: aText } }),
  describeQueue: readCall("describeQueue"),

  listTransactions: readCall("listTransactions", { prefix: PREFIX, includeIdle: { kind: flag } }),
  describeTransaction: readCall("describeTransaction"),
  abortTransaction: changeCall("abortTransaction"),

  describeCluster: readCall("describeCluster"),
  describeReplication: readCall("describeReplication"),
  describeDrain: readCall("describeDrain"),
  startDrain: changeCall("startDrain"),
  endDrain: changeCall("endDrain"),
  describeUpgrade: readCall("describeUpgrade"),
  changeUpgrade: finalCall("changeUpgrade", "describeUpgrade tells what an upgrade waits for", {
    without: { kind: NUMBERS },
  }),

  describeRepairs: readCall("describeRepairs"),
  repairNow: finalCall("repairNow", "describeRepairs lists the repairs that wait"),
  rebalance: changeCall("rebalance", REPLICA_CHANGE),
  movePartition: changeCall("movePartition", REPLICA_CHANGE),
  cancelMove: changeCall("cancelMove"),
  decommissionBrokers: changeCall("decommissionBrokers", REPLICA_CHANGE),
  cancelDecommission: changeCall("cancelDecommission"),
  replaceBroker: changeCall("replaceBroker", { acceptLoss: { kind: flag }, ...REPLICA_CHANGE }),
  alterReplicationFactor: changeCall("alterReplicationFactor", REPLICA_CHANGE),
} as const satisfies Record<string, OptionSet>;

/** The rules of the second argument of `alterConfig`. */
export const CONFIG_CHANGES: OptionSet = {
  owner: "alterConfig",
  code: "INVALID_REQUEST",
  isLenient: true,
  rules: {
    set: { kind: objectWith("an object"), otherWords: ["config", "configEntries", "settings"] },
    reset: { kind: listOf(aText, "a list of names"), otherWords: ["unset", "delete", "remove"] },
    ...DRY_RUN_RULES,
  },
};

/** The rules of the first argument of `listOffsets`. */
export const OFFSET_LOOKUP: OptionSet = {
  owner: "listOffsets",
  code: "INVALID_REQUEST",
  isLenient: true,
  rules: {
    topic: { kind: aText },
    partitions: PARTITIONS,
    at: { kind: checkedLater('"earliest", "latest" or { timestamp }') },
  },
};
