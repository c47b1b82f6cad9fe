import { emptyImage, recordsOf, replayMetadata } from "@stratalog/metadata";
import { expect, test } from "vitest";
import { planRecovery } from "../recover/recovery-plan.ts";
import { queueOffsetIn } from "./archive-survey.ts";
import { reportOfRestore } from "./restore-report.ts";

const [FORMER, OLDEST, ORDERS, SCRATCH] = [1, 2, 3, 4].map(
  (digit) => `00000000-0000-4000-8000-00000000000${digit}`,
);

function topic(topicId: string, name: string, group: number, config = {}) {
  const partitions = [{ partition: 0, group, replicas: [{ brokerId: 7, replicaEpoch: 1 }] }];
  return {
    type: "topic-created",
    topicId,
    name,
    kind: "clients",
    replicationFactor: 3,
    config,
    partitions,
  };
}

const IMAGE = [
  { type: "feature-level-raised", level: 3 },
  { type: "cluster-formed", clusterId: FORMER, voters: [7] },
  topic(ORDERS, "orders", 1, { "remote.storage.enable": "true" }),
  topic(SCRATCH, "scratch", 2),
  {
    type: "archive-changed",
    archive: {
      isConfigured: true,
      isDefault: false,
      earlier: [{ clusterId: OLDEST, isTakenOver: true }],
    },
  },
].reduce(replayMetadata, emptyImage());

const ARCHIVED = {
  topicId: ORDERS,
  partition: 0,
  state: {
    turn: 0,
    isOn: true,
    isWhole: false,
    begunMs: 0,
    homes: [],
    startOffset: 10,
    endOffset: 50,
    totalBytes: 9,
    maxTimestampMs: 9,
    completeOffset: 0,
  },
  isContinued: true,
  localOffset: 50,
  downloadBytes: 0,
  knownEndOffset: 50,
  isInconsistent: false,
  queues: [
    { queue: 1, doneOffset: 20 },
    { queue: 2, doneOffset: 70 },
  ],
};

function planOf({ image = IMAGE, takesOver = false, directoryId = "d", archived = ARCHIVED } = {}) {
  return planRecovery([
    {
      version: 1,
      clusterId: image.clusterId,
      brokerId: 1,
      directoryId,
      startNumber: 1,
      committed: { index: 0, records: recordsOf(image) },
      logs: [],
      archive: { partitions: [archived], groups: [] },
      restore: { metadata: { name: "backup", takenMs: 5 }, takesOver },
    },
  ]);
}

test("partitions end where the archive does, on the one broker", () => {
  const plan = planOf();
  expect([...plan.endOffsets.values()].toSorted((a, b) => a - b)).toEqual([0, 50]);
  expect(plan.groups.map(({ restart }) => restart?.replica.brokerId)).toEqual([1, 1, 1]);
  expect(reportOfRestore(plan, false)).toMatchObject({
    emptyTopics: ["scratch"],
    partitions: [{ topic: "orders", startOffset: 10, endOffset: 50 }],
  });
});

test("the plan names missing offsets, and a compacted partition that is no true state", () => {
  const plan = planOf({ archived: { ...ARCHIVED, knownEndOffset: 80, isInconsistent: true } });
  expect(reportOfRestore(plan, false).partitions).toMatchObject([
    { missingFromOffset: 50, missingToOffset: 80, isInconsistent: true },
  ]);
});

test.each([false, true])("a take-over (%s) holds for every earlier id", (takesOver) => {
  expect(planOf({ takesOver }).image.archive?.earlier).toEqual(
    [FORMER, OLDEST].map((clusterId) => ({ clusterId, isTakenOver: takesOver })),
  );
});

test("each restore has an id of its own, and terms far above those of the one before", () => {
  const first = planOf();
  expect(planOf({ directoryId: "e" }).clusterId).not.toBe(first.clusterId);
  const [before, after] = [first, planOf({ image: first.image })].map(
    ({ groups }) => groups[1]!.restart!.term,
  );
  expect(after).toBeGreaterThanOrEqual(before! + 1_000_000);
});

test("a queue goes on within the restored records, and an unknown one at their start", () => {
  expect([1, 2, 3].map((queue) => queueOffsetIn(ARCHIVED, queue))).toEqual([20, 50, 10]);
});
