import { patchBaseOffset } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { openLeader, testBatch } from "../testing/replica-harness.ts";

function batchAt(offset, options = {}) {
  const batch = testBatch({ values: ["a", "b"], ...options });
  patchBaseOffset(batch, 0, offset);
  return batch;
}

const entriesOf = ({ frames }) => frames.slice(1).map(({ kind, span }) => `${kind} ${span}`);
const range = (expectedOffset, offsets, nextOffset) => {
  return {
    expectedOffset,
    batches: offsets.map((one) => batchAt(one)),
    nextOffset,
    timeoutMs: 100,
  };
};

test("batches keep their offsets, between gaps", async () => {
  const { replica, raft, log } = await openLeader();
  const call = replica.importRecords(range(0, [2 ** 31 + 5, 2 ** 31 + 7], 2 ** 31 + 12));
  raft.commit();
  await call;
  expect(entriesOf(log)).toEqual([`gap ${2 ** 31 - 1}`, "gap 6", "data 2", "data 2", "gap 3"]);
  expect(replica.highWatermark).toBe(2 ** 31 + 12);
});

test.each([
  ["another end", range(1, [1], 3), "WRONG_EXPECTED_OFFSET"],
  ["batches that overlap", range(0, [0, 1], 3), "INVALID_REQUEST"],
  ["an end inside a batch", range(0, [0], 1), "INVALID_REQUEST"],
  ["an endless hole", range(0, [], 2 ** 52), "INVALID_REQUEST"],
  [
    "a producer id",
    { ...range(0, [], 2), batches: [batchAt(0, { producer: { id: 1, epoch: 0, sequence: 0 } })] },
    "INVALID_REQUEST",
  ],
])("nothing is stored with %s", async (_, request, code) => {
  const { replica, log } = await openLeader();
  await expect(replica.importRecords(request)).rejects.toMatchObject({ code });
  expect(entriesOf(log)).toEqual([]);
});

test.each([
  ["nothing to add", range(0, [], 0)],
  ["another end", range(1, [1], 3)],
])("a deposed leader does not judge an import with %s", async (_, request) => {
  const { replica, raft } = await openLeader();
  raft.quorum = "denies";
  await expect(replica.importRecords(request)).rejects.toMatchObject({
    code: "LEADER_NOT_AVAILABLE",
  });
});

test("of two calls that waited for room, one goes on", async () => {
  const { replica, raft, log, time } = await openLeader();
  raft.refusal = "overloaded";
  const calls = Promise.allSettled([1, 2].map(() => replica.importRecords(range(0, [3], 5))));
  raft.refusal = undefined;
  await time.advanceAsync(10);
  raft.commit();
  expect((await calls).map(({ reason }) => reason?.code)).toEqual([
    undefined,
    "WRONG_EXPECTED_OFFSET",
  ]);
  expect(entriesOf(log)).toEqual(["gap 3", "data 2"]);
});

test.each([
  ["the backlog has shrunk", { compressionBacklogBytes: 1_000 }, 10],
  ["compression cannot run", { compressionPause: "disk-full" }, 10],
  ["half of its time has passed", {}, 30],
])("a call waits for compression until %s", async (_, change, waitMs) => {
  const { replica, raft, log, time } = await openLeader();
  log.compressionBacklogBytes = 2 ** 30;
  const call = replica.importRecords(range(0, [0], 2));
  await time.advanceAsync(20);
  expect(entriesOf(log)).toEqual([]);
  Object.assign(log, change);
  await time.advanceAsync(waitMs);
  expect(entriesOf(log)).toEqual(["data 2"]);
  raft.commit();
  await call;
});

test("a full disk refuses a call without a wait for compression", async () => {
  const { replica, log } = await openLeader({ pressure: () => "full" });
  log.compressionBacklogBytes = 2 ** 30;
  await expect(replica.importRecords(range(0, [0], 2))).rejects.toMatchObject({
    code: "STORAGE_FULL",
  });
});

test("a call does not take another leader's records for its own", async () => {
  const { replica, raft } = await openLeader();
  const call = replica.importRecords(range(0, [], 1));
  raft.becomeFollower({ leader: 2, truncate: true });
  raft.receive({ kind: "data", payload: testBatch(), span: 1 });
  raft.commit();
  await expect(call).rejects.toMatchObject({ code: "NOT_LEADER", outcomeUnknown: true });
  await expect(call).rejects.not.toHaveProperty("details.leaderId");
});
