import { expect, it } from "vitest";
import { makeRoom } from "./make-room.ts";

it("removes only the oldest entry, and only from a full collection", () => {
  const entries = new Set(["c", "a", "b"]);
  makeRoom(entries, 4);
  expect([...entries]).toEqual(["c", "a", "b"]);
  makeRoom(entries, 3);
  expect([...entries]).toEqual(["a", "b"]);
});
