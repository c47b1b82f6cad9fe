import { encodeJson } from "@stratalog/base";
import { expect, it, vi } from "vitest";
import { groupsFormat } from "./snapshot.ts";

const OFFSET_COUNT = 500;

const offsets = Array.from({ length: OFFSET_COUNT }, (_, partition) => {
  return { topicId: "t", partition, topic: "orders", offset: 5, metadata: "", committedMs: 1 };
});
const snapshot = encodeJson({
  version: 1,
  records: [
    { type: "group-created", groupId: "unused", assignor: "uniform", atMs: 0 },
    { type: "offsets-committed", groupId: "unused", offsets },
  ],
});

function load() {
  const decoded = groupsFormat.decodeSnapshot(snapshot);
  if (!decoded.ok) throw new Error(decoded.reason);
  return decoded.value;
}

it("a snapshot is loaded without a copy of a group's map for each offset", () => {
  const copy = vi.spyOn(Array.prototype, "with");
  load();
  const copyCount = copy.mock.calls.length;
  copy.mockRestore();
  expect(copyCount).toBeLessThan(10);
});

it("a snapshot sorts the offsets, and parses the key of each only once", () => {
  const state = load();
  const parse = vi.spyOn(String.prototype, "lastIndexOf");
  const bytes = groupsFormat.encodeSnapshot(state);
  const parseCount = parse.mock.calls.length;
  parse.mockRestore();
  expect(parseCount).toBe(OFFSET_COUNT);
  expect(new TextDecoder().decode(bytes)).toContain(JSON.stringify(offsets));
});
