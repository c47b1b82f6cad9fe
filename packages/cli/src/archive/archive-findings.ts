import { formatBytes } from "@stratalog/base";
import type { ArchiveDescription, BrokerStore, PartitionArchive } from "@stratalog/client";
import type { Findings } from "../shared/findings.ts";
import { namesOf } from "../shared/findings.ts";
import { formatDuration, formatSpan } from "../output/figures.ts";

/** The store's answer is one small object, which takes milliseconds. */
const SLOW_MS = 2_000;
const TROUBLES_MAX = 5;
const UNDECIDED =
  "only topics with remote.storage.enable=true are backed up, because the store is from before " +
  "0.11.0: set remote.storage.default on every broker, to true to back up all topics, or to false";

type NamedArchive = PartitionArchive & { readonly topic: string; readonly name: string };

/** What is wrong with the archive and what to do about it, a line each. */
export function archiveFindings(
  { brokers, topics }: ArchiveDescription,
  overdueAs: keyof Findings = "problems",
): Findings {
  const partitions = topics.flatMap(({ name: topic, partitions: own }) =>
    own.map((each) => ({ ...each, topic, name: `${topic}/${each.partition}` })),
  );
  const without = brokers.filter(({ url }) => url === undefined);
  const noStore = noStoreLine(without);
  const isNeeded = topics.length > 0;
  // The setting reaches the brokers one restart at a time, with a check of health between.
  const isUneven = !isNeeded && without.length < brokers.length;
  const failing = byTrouble(brokers);
  const slow = brokers.filter(({ trouble, answerMs }) => !trouble && answerMs >= SLOW_MS);
  const undecided = brokers.filter(({ needsDefault }) => needsDefault);
  const paused = topics.filter((topic) => topic.partitions.some(({ isPaused }) => isPaused));
  // The partitions of a broker that cannot use the store only repeat that.
  const isExplained = without.length > 0 || brokers.some((one) => !one.isUsable && one.trouble);
  const overdue = overdueLines(partitions, isExplained);
  return {
    problems: [
      ...failing.map(([why, some]) => `the archive fails on ${brokersText(some)}: ${why}`),
      ...(without.length > 0 && isNeeded && !lacksOnlyBackup({ brokers, topics }) ? [noStore] : []),
      ...(isExplained ? [] : troubleLines(partitions)),
      ...(overdueAs === "problems" ? overdue : []),
    ],
    warnings: [
      ...(overdueAs === "warnings" ? overdue : []),
      ...(without.length > 0 && isUneven ? [noStore] : []),
      ...(undecided.length > 0 && undecided.length < brokers.length ? [unsetLine(undecided)] : []),
      ...(slow.length > 0 ? [slowLine(slow)] : []),
      ...(paused.length > 0
        ? [`uploads of ${namesOf(paused)} are paused, until remote.log.copy.disable is reset`]
        : []),
    ],
  };
}

/** Why records may have no backup, where that makes no restart unsafe. A line each. */
export function backupDangers(described: ArchiveDescription): readonly string[] {
  const { brokers, silentBrokers } = described;
  // The setting reaches the brokers one restart at a time, and must not hold those restarts up.
  const isUndecided = silentBrokers.length === 0 && brokers.every((one) => one.needsDefault);
  return [
    ...(isUndecided ? [UNDECIDED] : []),
    ...(lacksOnlyBackup(described) ? [noStoreLine(brokers.filter(({ url }) => !url))] : []),
  ];
}

/** Whether some brokers have no store yet, and the disks still have all archived records. */
function lacksOnlyBackup({ brokers, topics }: Pick<ArchiveDescription, "brokers" | "topics">) {
  const isUneven = new Set(brokers.map(({ url }) => url === undefined)).size > 1;
  const isWhole = topics.every(({ partitions }) => partitions.every((one) => one.isWhole));
  return isUneven && topics.length > 0 && isWhole;
}

function unsetLine(undecided: readonly BrokerStore[]): string {
  return `remote.storage.default is not set on ${brokersText(undecided)}: set it to true or false on every broker`;
}

function noStoreLine(without: readonly BrokerStore[]): string {
  return `no archive on ${brokersText(without)}: set remote.storage.url on every broker`;
}

function slowLine(slow: readonly BrokerStore[]): string {
  const time = formatDuration(Math.max(...slow.map(({ answerMs }) => answerMs)));
  return (
    `the archive is slow: ${brokersText(slow)} waited ${time} for a response; check the ` +
    "store and the network"
  );
}

function troubleLines(partitions: readonly NamedArchive[]): readonly string[] {
  const groups = byTrouble(partitions);
  const lines = groups.slice(0, TROUBLES_MAX).map(([why, some]) => {
    const isOfObject = /the archive has no object|the archive's object/.test(why);
    const advice = isOfObject
      ? `; \`strata archive verify ${some[0]?.topic} --deep\` shows what to do`
      : "";
    return `${namesOf(some)}: ${why}${advice}`;
  });
  const rest = groups.slice(TROUBLES_MAX).flatMap(([, some]) => some);
  return rest.length === 0
    ? lines
    : [...lines, `also affected: ${namesOf(rest)}; \`strata topic describe\` shows why`];
}

function overdueLines(
  partitions: readonly NamedArchive[],
  isExplained: boolean,
): readonly string[] {
  const overdue = partitions.filter(({ isOverdue }) => isOverdue);
  const byAdvice = Map.groupBy(overdue, ({ trouble, overdueReason }) =>
    isExplained || trouble !== undefined || overdueReason === undefined
      ? "they stay on the disks"
      : overdueReason,
  );
  return Array.from(byAdvice, ([advice, some]) => {
    const { pendingBytes, pendingMs } = totalsOf(some);
    const waiting = `${formatBytes(pendingBytes)} wait, for up to ${formatSpan(pendingMs)}`;
    return `uploads of ${namesOf(some)} are overdue: ${waiting}; ${advice}`;
  });
}

/** The figures of several partitions. Their archived bytes are unknown while those of one are. */
export function totalsOf(partitions: readonly PartitionArchive[]) {
  const sum = (figure: (each: PartitionArchive) => number): number =>
    partitions.reduce((total, each) => total + figure(each), 0);
  const archivedBytes = sum((each) => each.archivedBytes ?? NaN);
  return {
    localBytes: sum((each) => each.localBytes),
    archivedBytes: Number.isNaN(archivedBytes) ? undefined : archivedBytes,
    pendingBytes: sum((each) => each.pendingBytes),
    pendingMs: partitions.reduce((oldest, each) => Math.max(oldest, each.pendingMs), 0),
  };
}

function brokersText(brokers: readonly BrokerStore[]): string {
  const ids = brokers.map(({ brokerId }) => brokerId).join(", ");
  return `broker${brokers.length === 1 ? "" : "s"} ${ids}`;
}

/** Groups the items that have a trouble by its text. */
function byTrouble<T extends { readonly trouble?: string | undefined }>(items: readonly T[]) {
  const groups = [...Map.groupBy(items, ({ trouble }) => trouble)];
  return groups.flatMap(([trouble, own]) =>
    trouble === undefined ? [] : [[trouble, own] as const],
  );
}
