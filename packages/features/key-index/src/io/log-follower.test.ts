import { expect, test } from "vitest";
import { LogFollower } from "./log-follower.ts";

test("an index does not keep reading a log that a leader's snapshot is about to replace", () => {
  const log = { nextOffset: 3 };
  const state = { log, replication: { term: 1 }, highWatermark: 10, stableOffset: 10 };
  const host = { rules: { settings: { keys: "on" } }, firstOffset: 0 };
  const follower = new LogFollower({ state }, {}, { endOffset: 3 }, host);
  expect(follower.hasBacklog).toBe(false);
  log.nextOffset = 10;
  expect(follower.hasBacklog).toBe(true);
});
