import { encodeJson, ShapeError } from "@stratalog/base";
import { expect, it } from "vitest";
import { groupsFormat } from "./snapshot.ts";

const { decodeSnapshot, recordFromJson } = groupsFormat;

const offset = {
  topicId: "t",
  topic: "orders",
  partition: 0,
  offset: 5,
  metadata: "",
  committedMs: 1,
};
const committed = { version: 1, type: "offsets-committed", groupId: "billing", offsets: [offset] };

/** Whether a record is refused as one of a later release; false when it is invalid. */
function isLater(record: object): boolean | undefined {
  try {
    recordFromJson(record);
    return undefined;
  } catch (error) {
    if (error instanceof ShapeError) return error.isLater;
    throw error;
  }
}

it("a record of a later release is refused, so that no snapshot loses its new fields", () => {
  expect(isLater(committed)).toBeUndefined();
  expect(isLater({ ...committed, version: 2 })).toBe(true);
  expect(isLater({ ...committed, type: "offsets-moved" })).toBe(true);
  expect(isLater({ ...committed, expiresMs: 1 })).toBe(true);
  expect(isLater({ ...committed, offsets: [{ ...offset, expiresMs: 1 }] })).toBe(true);
  expect(isLater({ ...committed, offsets: [{ ...offset, offset: 0.5 }] })).toBe(false);
  expect(decodeSnapshot(encodeJson({ version: 2 }))).toMatchObject({ ok: false, isLater: true });
});
