import { CodedError } from "@stratalog/base";
import { originalHeaders, readDeadLetter } from "@stratalog/client";
import { listEveryGroup, RedriveCheck, redriveGroupOf } from "@stratalog/client/internal";
import type { DescribeGroupResponse } from "@stratalog/protocol";
import { inWorker } from "../browser/worker-client.ts";
import { totalOf } from "../core/count-text.ts";
import type { PlacedRecord } from "../core/record-row.ts";
import { hasKeyIndex } from "../core/topic-settings.ts";
import { type ApiCall, CALLS_PER_REQUEST, callApi, callInOrder, demandUnlocked } from "./api.ts";
import { membersInTheWay } from "./groups.ts";
import { lookUpBounds, placesOf } from "./offsets.ts";
import { recordInRequest } from "./sending.ts";
import { may, type RequiredPermission } from "./session.ts";

/** A letter takes two calls. */
const CHUNK_LETTERS = CALLS_PER_REQUEST / 2;

/** A dead-letter topic. Its progress is shared with `strata dlq redrive`. */
export interface Mailbox {
  readonly topic: string;
  /** The partitions with a leader. Letters in [next, end) wait. */
  readonly partitions: readonly {
    readonly partition: number;
    readonly start: number;
    readonly next: number;
    readonly end: number;
  }[];
  readonly leaderlessCount: number;
  readonly waitingCount: number;
  readonly sentCount: number;
  /** False without a right on the group of the redrive. All letters then count as waiting. */
  readonly isProgressKnown: boolean;
  /** Set while a redrive of the command line runs. */
  readonly obstacle: CodedError | undefined;
}

/** What sending letters back takes. Without the commit, each try would send a letter once more. */
export function redrivePermissions(topic: string, origin?: string): readonly RequiredPermission[] {
  const produce: RequiredPermission = origin === undefined ? ["produce"] : ["produce", origin];
  return [["fetch", topic], ["commitOffsets", redriveGroupOf(topic)], produce];
}

export async function loadMailbox(topic: string): Promise<Mailbox> {
  const isProgressKnown = may("describeGroup", redriveGroupOf(topic));
  const [places, group] = await Promise.all([
    placesOf([topic]),
    isProgressKnown ? findGroup(redriveGroupOf(topic)) : undefined,
  ]);
  if (places.length === 0)
    throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", `there is no topic ${topic}`);
  const [startOf, endOf] = await lookUpBounds(places);
  const partitions = places.flatMap((place) => {
    const { partition } = place;
    const [start, end] = [startOf(place), endOf(place)];
    if (start === undefined || end === undefined) return [];
    const done = group?.offsets.find(
      (each) => each.topic === topic && each.partition === partition,
    );
    return [{ partition, start, end, next: Math.min(end, Math.max(start, done?.offset ?? 0)) }];
  });
  return {
    topic,
    partitions,
    leaderlessCount: places.length - partitions.length,
    waitingCount: totalOf(partitions, ({ next, end }) => end - next),
    sentCount: totalOf(partitions, ({ start, next }) => next - start),
    isProgressKnown,
    obstacle: group && membersInTheWay(group),
  };
}

async function findGroup(groupId: string): Promise<DescribeGroupResponse | undefined> {
  try {
    return await callApi("describeGroup", { groupId });
  } catch (error) {
    if (CodedError.from(error).code === "GROUP_NOT_FOUND") return undefined;
    throw error;
  }
}

/** Offset of a partition's first waiting letter. */
export function nextLetter({ partitions }: Mailbox, partition: number): number | undefined {
  return partitions.find((each) => each.partition === partition)?.next;
}

/** Reads the progress again, which another redrive may have moved. */
async function currentProgress(topic: string, partition: number): Promise<number> {
  // A chunk outlives a stop, a reload and a time-out, and moves the progress until it ends.
  await demandUnlocked(topic);
  const mailbox = await loadMailbox(topic);
  const next = nextLetter(mailbox, partition);
  if (!mailbox.isProgressKnown) {
    throw new CodedError(
      "ACCESS_DENIED",
      `you no longer have permission for group ${redriveGroupOf(topic)}`,
    );
  }
  if (mailbox.obstacle !== undefined) throw mailbox.obstacle;
  if (next !== undefined) return next;
  throw new CodedError("LEADER_NOT_AVAILABLE", `${topic}/${partition} has no leader`);
}

/**
 * Sends back the letters that wait in `mailbox`, and yields the counts of each chunk. Letters that
 * fail again arrive beyond its ends and are left for the next redrive.
 */
export async function* sendAllBack(
  { topic, partitions }: Mailbox,
  stop: AbortSignal,
): AsyncGenerator<{ sentCount: number; skippedCount: number }> {
  const check = newRedriveCheck();
  for (const { partition, end } of partitions.filter((each) => each.next < each.end)) {
    while (!stop.aborted) {
      const start = await currentProgress(topic, partition);
      if (start >= end) break;
      const span = { partition, start, end: Math.min(end, start + CHUNK_LETTERS) };
      const records = await inWorker("readSome", topic, span);
      await refuseOtherReaders(check, records);
      if (stop.aborted) return;
      const calls = records.flatMap((record) => [...returnOf(record), commitAfter(topic, record)]);
      // All letters of the span may be aborted, or removed by compaction.
      if (calls.length === 0) calls.push(commitAfter(topic, { partition, offset: span.end - 1 }));
      await callInOrder(topic, calls);
      const sentCount = records.filter(
        ({ headers }) => readDeadLetter(headers) !== undefined,
      ).length;
      yield { sentCount, skippedCount: records.length - sentCount };
    }
  }
}

/** Sends one letter back. Progress is an offset, so it moves only for a partition's first letter. */
export async function sendOneBack(topic: string, record: PlacedRecord): Promise<void> {
  const next = await currentProgress(topic, record.partition);
  if (record.offset < next) {
    throw new CodedError(
      "INVALID_REQUEST",
      "this dead letter was already sent back or has expired",
    );
  }
  await refuseOtherReaders(newRedriveCheck(), [record]);
  const isNext = record.offset === next;
  await callInOrder(topic, [...returnOf(record), ...(isNext ? [commitAfter(topic, record)] : [])]);
}

function newRedriveCheck(): RedriveCheck {
  return new RedriveCheck({
    hasKeyIndex: async (name) => {
      const { topic } = await callApi("describeTopic", { name });
      return topic !== null && hasKeyIndex(topic);
    },
    queuesOn: async (topic) => (await callApi("listQueues", { topic })).queues,
    groups: async () => {
      if (!may("describeGroup", "*")) return undefined;
      const { brokers } = await callApi("getMetadata", {});
      const ids = await listEveryGroup(brokers, (broker) => callApi("listGroups", {}, { broker }));
      const found = await Promise.all(ids.map((groupId) => findGroup(groupId)));
      return found.filter((group) => group !== undefined);
    },
  });
}

async function refuseOtherReaders(
  check: RedriveCheck,
  records: readonly PlacedRecord[],
): Promise<void> {
  for (const { headers } of records) {
    const letter = readDeadLetter(headers);
    if (letter !== undefined) await check.demandOnlyReader(letter);
  }
}

/** The call that sends a letter to its origin; none for a record that is no dead letter. */
function returnOf(record: PlacedRecord): readonly ApiCall[] {
  const letter = readDeadLetter(record.headers);
  if (letter === undefined) return [];
  const original = recordInRequest({ ...record, headers: originalHeaders(record.headers) });
  const records = [
    { ...original, timestampMs: record.timestampMs < 0 ? undefined : record.timestampMs },
  ];
  return [
    { method: "produce", request: { topic: letter.topic, partition: letter.partition, records } },
  ];
}

function commitAfter(
  topic: string,
  { partition, offset }: Pick<PlacedRecord, "partition" | "offset">,
): ApiCall {
  const offsets = [{ topic, partition, offset: offset + 1 }];
  return { method: "commitOffsets", request: { groupId: redriveGroupOf(topic), offsets } };
}
