import { CONTROLLER_GROUP } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { FakeCluster } from "../testing/fake-cluster.ts";
import { ElectionWatch } from "./election-watch.ts";

it("a wait for an election ends at one, after a missed one, at its time and with its call", async () => {
  const [leaders, timers, caller] = [FakeCluster.formed(), new ManualTime(), new AbortController()];
  const watch = new ElectionWatch({ leaders, timers });
  const after = (mark: number) => watch.after(mark, { timeoutMs: 100, signal: caller.signal });
  expect(await after(0)).toBe(1);
  const woken = after(1);
  leaders.lead(CONTROLLER_GROUP, 2);
  expect([await woken, await after(1)]).toEqual([2, 2]);
  const quiet = after(2);
  timers.advance(100);
  expect(await quiet).toBe(2);
  const cancelled = after(2);
  caller.abort();
  expect([await cancelled, timers.pendingCount]).toEqual([2, 0]);
});
