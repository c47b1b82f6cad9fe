import { CodedError } from "@stratalog/base";
import {
  isSentBack,
  type LetterSpan,
  offsetsLeft,
  type RedriveProgress,
  readProgress,
  redriveGroupOf,
} from "@stratalog/client/internal";
import type { DescribeGroupResponse } from "@stratalog/protocol";
import { inWorker } from "../browser/worker-client.ts";
import { totalOf } from "../core/count-text.ts";
import type { PlaceInTopic } from "../core/record-row.ts";
import { callApi } from "./api.ts";
import { lookUpOffsets, offsetAnswers, placesOf } from "./offsets.ts";
import { may } from "./session.ts";

/** A dead-letter topic. Its progress is shared with `strata dlq redrive`. */
export interface Mailbox {
  readonly topic: string;
  /** The partitions with a leader. */
  readonly partitions: readonly MailboxPartition[];
  readonly leaderlessCount: number;
  readonly waitingCount: number;
  readonly sentCount: number;
  /** False without a right on the group of the redrive. All letters then count as waiting. */
  readonly isProgressKnown: boolean;
}

interface MailboxPartition extends LetterSpan {
  readonly progress: RedriveProgress;
  readonly waitingCount: number;
  readonly sentCount: number;
}

/** The offsets before `end` that have had a record since the compaction at `cleanedMs`. */
interface Scan {
  readonly offsets: readonly number[];
  readonly end: number;
  readonly cleanedMs: number | undefined;
}

/** By topic id and partition. */
const scans = new Map<string, Scan>();

export async function loadMailbox(topic: string): Promise<Mailbox> {
  const isProgressKnown = may("describeGroup", redriveGroupOf(topic));
  const [places, group] = await Promise.all([
    placesOf([topic]),
    isProgressKnown ? findGroup(redriveGroupOf(topic)) : undefined,
  ]);
  const topicId = places[0]?.topicId;
  if (topicId === undefined)
    throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", `there is no topic ${topic}`);
  const [startOf, ends] = await Promise.all([
    lookUpOffsets(places, "earliest"),
    offsetAnswers(places, "latest"),
  ]);
  const partitions: MailboxPartition[] = [];
  for (const latest of ends.toSorted((a, b) => a.partition - b.partition)) {
    const { partition } = latest;
    const [start, end] = [startOf(latest), latest.stableOffset ?? latest.offset];
    if (start === undefined) continue;
    const stored = group?.offsets.find((one) => one.topic === topic && one.partition === partition);
    const [span, progress] = [{ partition, start, end }, readProgress(stored, start)];
    // Letters that were aborted or compacted take offsets too.
    const cleanedMs = latest.compaction?.lastCleanedMs;
    const hasHoles = latest.abortedTransactionCount > 0 || latest.compaction !== null;
    const log = { topic, topicId, cleanedMs };
    const offsets = hasHoles && may("fetch", topic) ? await recordOffsets(log, span) : undefined;
    const waitingCount =
      offsets?.filter((offset) => !isSentBack(progress, offset)).length ??
      offsetsLeft(progress, end);
    const sentCount = (offsets?.length ?? end - start) - waitingCount;
    partitions.push({ ...span, progress, waitingCount, sentCount });
  }
  return {
    topic,
    partitions,
    leaderlessCount: places.length - partitions.length,
    waitingCount: totalOf(partitions, ({ waitingCount }) => waitingCount),
    sentCount: totalOf(partitions, ({ sentCount }) => sentCount),
    isProgressKnown,
  };
}

/** Reads only what has arrived since the last call. */
async function recordOffsets(
  { topic, topicId, cleanedMs }: Pick<Scan, "cleanedMs"> & { topic: string; topicId: string },
  { partition, start, end }: LetterSpan,
): Promise<readonly number[]> {
  const key = `${topicId}/${partition}`;
  const last = scans.get(key);
  const known =
    last !== undefined && last.cleanedMs === cleanedMs ? last : { offsets: [], end: start };
  const offsets = known.offsets.filter((offset) => offset >= start && offset < end);
  for (let next = Math.max(start, known.end); next < end;) {
    const records = await inWorker("readSome", topic, { partition, start: next, end });
    for (const { offset } of records) offsets.push(offset);
    next = (records.at(-1)?.offset ?? end) + 1;
  }
  scans.set(key, { offsets, end, cleanedMs });
  return offsets;
}

/** Undefined if there is no such group. */
export async function findGroup(groupId: string): Promise<DescribeGroupResponse | undefined> {
  try {
    return await callApi("describeGroup", { groupId });
  } catch (error) {
    if (CodedError.from(error).code === "GROUP_NOT_FOUND") return undefined;
    throw error;
  }
}

export function wasSentBack({ partitions }: Mailbox, { partition, offset }: PlaceInTopic): boolean {
  const progress = partitions.find((each) => each.partition === partition)?.progress;
  return progress !== undefined && isSentBack(progress, offset);
}
