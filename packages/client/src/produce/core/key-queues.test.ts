import { CodedError, decodeUtf8, encodeUtf8 } from "@stratalog/base";
import { decodeBatch } from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import { BatchBuffers } from "./batch-buffers.ts";
import { KeyAppend } from "./key-append.ts";
import { KeyQueues } from "./key-queues.ts";
import { KeyQueue } from "./key-queue.ts";

const keysOf = ({ bytes }) => Array.from(decodeBatch(bytes), ({ key }) => decodeUtf8(key)).join("");
const objections = (failed = [], known = []) => {
  return { failed: new Map(failed), known: new Map(known) };
};

function keyQueues() {
  const queues: KeyQueue[] = [];
  const buffers = new BatchBuffers({ bufferBytes: 65_536, keptBytesMax: 0 });
  const limits = { maxBatchBytes: 65_536, maxInFlight: 1, isIdempotent: true, gatheringMs: 100 };
  const all = new KeyQueues((producerId) => {
    const queue = new KeyQueue({ topic: "t", partition: 0, kind: "", buffers, ...limits });
    queue.sequencer.setIdentity({ producerId, producerEpoch: 0 });
    queues.push(queue);
    return queue;
  });
  /** Appends one record for each letter. */
  const add = (letters: string, options = {}): void => {
    const { expected = 1, id, size = 1, reads, origin, mayShare = true, nowMs = 0 } = options;
    for (const letter of letters) {
      const key = encodeUtf8(letter);
      const records = [
        { key, value: new Uint8Array(size), timestampMs: 1, id: id ? encodeUtf8(id) : null },
      ];
      const conditions = [{ key: encodeUtf8(reads ?? letter), expected }];
      const append = new KeyAppend(
        records,
        {
          topic: "t",
          origin,
          conditions,
          hasSeveralKeys: Boolean(reads),
        },
        { resolve() {}, reject() {} },
      );
      all.add({ append, records }, mayShare, nowMs);
    }
  };
  /** Sends the next batch of the first queue. */
  const send = () => {
    queues[0].sequencer.settle();
    if (queues[0].isOverdue) queues[0].closeOpen();
    return queues[0].sequencer.nextToSend(0);
  };
  /** For each queue, the keys of its batches. */
  const layout = () =>
    queues.map((queue) => {
      queue.closeAll();
      return queue.sequencer.batches().map(keysOf).join(" ");
    });
  return { queues, add, send, layout };
}

describe("appends to the keys of a partition", () => {
  it("share batches, in which each key is once and keeps its order", () => {
    const { add, layout } = keyQueues();
    add("aaabcb");
    expect(layout()).toEqual(["abc ab a"]);
  });

  it("share a batch although they have the same message id", () => {
    const { add, layout } = keyQueues();
    add("ab", { id: "x" });
    expect(layout()).toEqual(["ab"]);
  });

  it("do not overtake a large append to their key", () => {
    const { add, layout } = keyQueues();
    add("aab");
    add("b", { size: 9_000 });
    add("b");
    expect(layout()).toEqual(["ab a b b"]);
  });

  it("gather behind a batch in flight, and move to another queue near 8 KiB", () => {
    const { add, send, layout } = keyQueues();
    add("a");
    send();
    add("bcde", { size: 2_500 });
    expect(layout()).toEqual(["a bcd", "e"]);
  });

  it.each([
    ["a condition on the other's key", { reads: "a" }],
    ["a much later delivery timeout", { nowMs: 101 }],
    ["brokers that take no lists", { mayShare: false }],
  ])("share no batch with %s", (_why, options) => {
    const { add, layout } = keyQueues();
    add("a");
    add("b", options);
    expect(layout()).toEqual(["a", "b"]);
  });

  it("use at most 64 queues, which further keys share in turn", () => {
    const { add, layout } = keyQueues();
    for (let at = 0; at < 128; at++) add(String.fromCodePoint(256 + at), { mayShare: false });
    expect(layout().map((batches) => batches.split(" ").length)).toEqual(Array(64).fill(2));
  });
});

describe("a refused batch of appends", () => {
  it("goes again without losers or newcomers, and a loser's retry travels alone", () => {
    const { queues, add, send, layout } = keyQueues();
    add("abc");
    add("d", { id: "x" });
    const cut = queues[0].dropRefused(
      send(),
      objections(
        [
          [1, 7],
          [3, 9],
        ],
        [[3, 9]],
      ),
    );
    expect(cut.duplicates).toMatchObject([{ offset: 9 }]);
    expect(cut.failures).toMatchObject([{ error: { details: { actualRevision: 7 } } }]);
    for (const { waiter, error } of cut.failures) waiter.onFailed(error);
    add("ebf");
    expect(layout()).toEqual(["ac", "ef", "b"]);
  });

  it.each([
    [1, false],
    ["none", true],
  ])(
    "whose first send got no answer, and whose loser expected %s, is in doubt: %s",
    (expected, isInDoubt) => {
      const { queues, add, send } = keyQueues();
      add("a", { expected });
      add("b");
      const batch = send();
      queues[0].sequencer.onUnanswered(batch, new CodedError("OUTCOME_UNKNOWN", "lost"));
      expect(send()).toBe(batch);
      const { failures } = queues[0].dropRefused(batch, objections([[0, 7]]));
      expect(failures[0].error.outcomeUnknown).toBe(isInDoubt);
      expect(failures[0].error.message.includes("nothing was stored")).toBe(!isInDoubt);
      expect(send()).toMatchObject({
        recordCount: 1,
        sequence: batch.sequence,
        mayBeStored: isInDoubt,
      });
    },
  );

  it("whose first send got no answer keeps its number after a known id, which can expire", () => {
    const { queues, add, send } = keyQueues();
    add("a", { id: "x" });
    add("b");
    const batch = send();
    queues[0].sequencer.onUnanswered(batch, new CodedError("OUTCOME_UNKNOWN", "lost"));
    queues[0].dropRefused(send(), objections([], [[0, 9]]));
    expect(send()).toMatchObject({ recordCount: 1, sequence: batch.sequence, mayBeStored: true });
  });

  it("is halved when the refusal names no append, and `flush` waits for both halves", () => {
    const { queues, add, send, layout } = keyQueues();
    add("abcd");
    let settledCount = 0;
    expect(queues[0].onSettled(() => settledCount++)).toBe(1);
    const batch = send();
    expect(queues[0].sequencer.onRefused(batch, new CodedError("ACCESS_DENIED", "no"))).toBe(
      "split",
    );
    const counts = queues[0].split(batch).map(({ settledListeners }) => {
      for (const listener of settledListeners) listener();
      return settledCount;
    });
    expect([layout(), counts]).toEqual([["ab cd"], [0, 1]]);
  });

  it("loses the appends whose revisions are those of a deleted topic", () => {
    const { queues, add, send, layout } = keyQueues();
    add("a", { origin: "old" });
    add("b", { origin: "new" });
    add("c");
    const { failures } = queues[0].dropOutdated(send(), "new");
    expect(failures).toMatchObject([{ error: { code: "WRONG_EXPECTED_REVISION" } }]);
    expect(layout()).toEqual(["bc"]);
  });
});
