import { expect, test } from "vitest";
import { MemorySnapshotStore } from "./snapshot-store.ts";

test("a snapshot in memory stays as it was when the caller reuses its Buffer", async () => {
  const store = new MemorySnapshotStore();
  const bytes = Buffer.of(1);
  await store.save("view", { header: bytes, put: [["key", bytes]], delete: [] });
  bytes.fill(2);
  const saved = Uint8Array.of(1);
  expect(await store.load("view")).toEqual({ header: saved, states: new Map([["key", saved]]) });
});
