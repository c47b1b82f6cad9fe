import { formatBytes } from "@stratalog/base";
import type { ImportPlan, TopicPlan } from "@stratalog/kafka-import";
import { formatCount, formatCounted } from "../output/figures.ts";
import { formatTable } from "../output/table.ts";
import { queueSections, section } from "./left-behind-text.ts";

const STATES = { absent: "new", importing: "begun", foreign: "in the way", open: "in the way" };
const STRATALOG_NOTE =
  "The source is a Stratalog cluster. `strata export` has its users and grants, but every service\n" +
  "needs a new password or token. To move a whole cluster and keep everything, do not import it:\n" +
  'see "Moving a cluster" in the manual.';

/** A plan as text: a table of the topics, then a section for each thing to know. */
export function planText(plan: ImportPlan): string {
  const { topics, groups, queues, obstacles } = plan;
  const headings = ["topic", "partitions", "offsets", "size", "policy", "transactions", "here"];
  const namesOf = (isOne: (topic: TopicPlan) => boolean): readonly string[] =>
    topics.filter(isOne).map(({ name }) => name);
  const sections = [
    section(
      "Sizes leave out the records that are only in the source's tiered storage.\n" +
        "The import copies those too, to the brokers' disks here, so check the size of the bucket for:",
      listed(namesOf(({ isTiered }) => isTiered)),
    ),
    section("Settings that behave differently here:", differenceLines(topics)),
    section(
      "Time-based retention restarts: old records stay for a full retention.ms after their " +
        "import.",
      listed(namesOf(({ expiresByAge }) => expiresByAge)),
    ),
    section(
      "Committed transactions are copied. Aborted records and transaction markers become " +
        "offset gaps.",
      listed(namesOf(({ transactions }) => transactions !== "none")),
    ),
    section(
      "Groups whose offsets the finish step copies (they must have no members by then):",
      groups.map(({ groupId, hasMembers }) => `${groupId}${hasMembers ? " (has members)" : ""}`),
    ),
    queueSections(queues),
    aclSection(plan),
    plan.isFromStratalog ? [STRATALOG_NOTE] : [],
    section("The import would fail:", obstacles),
  ];
  const table = formatTable(headings, topics.map(rowOf));
  return [`${table}\n${totalOf(topics)}`, ...sections.flat()].join("\n\n");
}

function rowOf(topic: TopicPlan): readonly (string | number)[] {
  const { name, partitionCount, offsetCount, sizeBytes, config, transactions, state } = topic;
  const size = sizeBytes === undefined ? "unknown" : sizeText(sizeBytes, topic.isTiered);
  const policy = config["cleanup.policy"] ?? "delete";
  return [name, partitionCount, offsetCount, size, policy, transactions, STATES[state]];
}

function totalOf(topics: readonly TopicPlan[]): string {
  const sum = (of: (topic: TopicPlan) => number): number =>
    topics.reduce((total, topic) => total + of(topic), 0);
  const partitionCount = sum((topic) => topic.partitionCount);
  const counts = `${formatCounted(topics.length, "topic")}, ${formatCounted(partitionCount, "partition")}`;
  if (topics.some(({ sizeBytes }) => sizeBytes === undefined)) {
    return `${counts}; sizes need the Describe permission on the source cluster`;
  }
  const copiedBytes = sum(({ sizeBytes = 0 }) => sizeBytes);
  const storedBytes = sum(
    ({ sizeBytes = 0, replicationFactor = 1 }) => sizeBytes * replicationFactor,
  );
  const isPartial = topics.some(({ isTiered }) => isTiered);
  return `${counts}: ${sizeText(copiedBytes, isPartial)} to copy, ${sizeText(storedBytes, isPartial)} with replicas`;
}

function sizeText(sizeBytes: number, isPartial: boolean): string {
  return `${isPartial ? "at least " : ""}${formatBytes(sizeBytes)}`;
}

/** Topics inherit most of these from their brokers, so each gets one line. */
function differenceLines(topics: readonly TopicPlan[]): readonly string[] {
  const names = new Map<string, string[]>();
  for (const topic of topics) {
    for (const { name, value, reason } of topic.differences) {
      const text = `${name}=${value}: ${reason}`;
      names.getOrInsert(text, []).push(topic.name);
    }
  }
  return [...names].map(([text, some]) => {
    return `${text} (${some.length === topics.length ? "all topics" : some.join(", ")})`;
  });
}

function aclSection({ acls, isFromStratalog }: ImportPlan): readonly string[] {
  const left = "Users, passwords, tokens, quotas and ACLs are not copied.";
  if (acls === undefined) {
    return [`${left} The source's user may not list the ACLs.`];
  }
  if (isFromStratalog) return [left];
  if (acls.count === 0) return [`${left} The source has no ACLs.`];
  const takenCount = acls.count - acls.unequal.length;
  const taken = `${left} Of the source's ACLs, kafka-acls can create ${formatCount(takenCount)} here.`;
  if (acls.unequal.length === 0) return [taken];
  const lines = acls.unequal.map(({ acl, reason }) => `${acl}: ${reason}`);
  return section(`${taken} These have no equivalent:`, lines);
}

function listed(names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [names.join(", ")];
}
