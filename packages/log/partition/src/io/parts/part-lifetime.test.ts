import { settle } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { decodePartitionSnapshot } from "../../core/partition-snapshot.ts";
import { PARTITION_CONFIG_DEFAULTS } from "../../partition-config.ts";
import { openLeader, openReplica, testBatch } from "../../testing/replica-harness.ts";
import type { KeyedPart } from "./part.ts";

/** The definition of a part that has only the given members. */
function partWith(name: string, members: Partial<KeyedPart> = {}) {
  const idle = { save: () => undefined, restore: () => {}, dropProposed: () => {} };
  return { create: () => ({ name, ...idle, ...members }) };
}

it("a replica leads its parts through their lifetime, in the order of their definitions", async () => {
  const calls: string[] = [];
  let version = 1;
  const recording = (name: string) => ({
    ...partWith(name, {
      attach: () => void calls.push(`attach ${name}`),
      update: (settings) => void calls.push(`update ${name} to ${String(settings)}`),
      maintain: () => void calls.push(`maintain ${name}`),
      close: async (reason) => void calls.push(`close ${name}: ${reason}`),
    }),
    settings: () => version,
  });
  const { replica, parts } = await openReplica({}, { one: recording("b"), two: recording("a") });
  expect([parts.one.name, parts.two.name]).toEqual(["b", "a"]);
  expect(calls.splice(0)).toEqual(["attach b", "attach a", "update b to 1", "update a to 1"]);
  version = 2;
  replica.updateConfig(PARTITION_CONFIG_DEFAULTS);
  replica.maintain();
  expect(calls.splice(0)).toEqual(["update b to 2", "update a to 2", "maintain b", "maintain a"]);
  await replica.close("deleted");
  await replica.close("deleted");
  expect(calls).toEqual(["close b: deleted", "close a: deleted"]);
});

it("a closing replica refuses calls at once, and waits for its parts", async () => {
  const closed = Promise.withResolvers<void>();
  const { replica } = await openLeader(
    {},
    { slow: partWith("slow", { close: () => closed.promise }) },
  );
  let isClosed = false;
  const closing = replica.close().then(() => (isClosed = true));
  const produced = replica.produce({ batch: testBatch(), acks: "all", timeoutMs: 1_000 });
  await expect(produced).rejects.toMatchObject({ code: "NOT_LEADER" });
  await settle();
  expect(isClosed).toBe(false);
  closed.resolve();
  await closing;
});

it("compaction stops at the lowest offset that a part names", async () => {
  const a = partWith("a", { compactableOffset: 7 });
  const b = partWith("b", { compactableOffset: 3 });
  expect((await openReplica({}, { a, b, c: partWith("c") })).replica.compactableOffset).toBe(3);
  expect((await openReplica()).replica.compactableOffset).toBe(Infinity);
});

it("a snapshot lists the added parts by name, whatever the order of their definitions", async () => {
  const save = () => new Map([["state", new Uint8Array(1)]]);
  const { replica } = await openReplica(
    {},
    { b: partWith("b", { save }), a: partWith("a", { save }) },
  );
  const snapshot = decodePartitionSnapshot(replica.snapshotAt({ index: 0, nextOffset: 0 }));
  expect([...snapshot.parts.keys()]).toEqual(["a", "b"]);
});
