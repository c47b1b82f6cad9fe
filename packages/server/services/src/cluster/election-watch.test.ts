import { CONTROLLER_GROUP, type TopicId } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { topicByName } from "@stratalog/metadata";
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

it("a first election that is stuck delays only the first call", async () => {
  const [leaders, timers] = [FakeCluster.formed(), new ManualTime()];
  leaders.elects = "by-hand";
  const topicId = "99999999-0000-4000-8000-000000000001" as TopicId;
  await leaders.submit({ type: "create-topic", topicId, name: "new", partitionCount: 1 });
  const { partitions } = topicByName(leaders.image, "new")!;
  const watch = new ElectionWatch({ leaders, timers });
  const first = watch.first(partitions);
  expect(timers.pendingCount).toBe(1);
  timers.advance(2_000);
  await first;
  const second = watch.first(partitions);
  expect(timers.pendingCount).toBe(0);
  await second;
});
