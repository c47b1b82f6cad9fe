import { emptyImage } from "@stratalog/metadata";
import { beforeEach, expect, it } from "vitest";
import { pollTimingOf } from "./poll-timing.ts";
import { CoordinatorCluster } from "../testing/coordinator-cluster.ts";
import { PollingMember } from "../testing/polling-member.ts";

const GROUP = "billing";

let cluster: CoordinatorCluster;

beforeEach(async () => {
  cluster = new CoordinatorCluster(1);
  cluster.createTopic("orders", 4);
  const found = cluster.broker(1).coordinators.findCoordinator(GROUP, { timeoutMs: 500 });
  await cluster.run(100);
  await cluster.host();
  await cluster.run(50);
  await found;
});

function setSession(timeoutMs: number): void {
  const set = { "consumer.session.timeout.ms": String(timeoutMs) };
  cluster.change({ type: "alter-settings", owner: "group", name: GROUP, set, reset: [] });
}

it("a silent member is removed after the session timeout of its group", async () => {
  setSession(8_000);
  const member = new PollingMember(cluster, GROUP, 1);
  await member.poll();
  await cluster.run(7_000);
  await member.poll();
  expect(member.refusals).toEqual([]);
  await cluster.run(9_000);
  await member.poll();
  expect(member.refusals).toEqual(["UNKNOWN_MEMBER"]);
});

it("a member has a changed timeout from its next heartbeat on, and keeps its partitions", async () => {
  const member = new PollingMember(cluster, GROUP, 1);
  for (let beat = 0; beat < 3; beat++) await member.poll();
  setSession(120_000);
  await member.poll();
  await cluster.run(100_000);
  await member.poll();
  expect([member.refusals, member.owned]).toEqual([[], [0, 1, 2, 3]]);
});

it("the interval of heartbeats is the group's, and always shorter than the session", () => {
  const set = { "consumer.heartbeat.interval.ms": "500" };
  cluster.change({ type: "alter-settings", owner: "group", name: GROUP, set, reset: [] });
  const defaults = { sessionTimeoutMs: 3_000, heartbeatIntervalMs: 5_000 };
  expect(pollTimingOf(cluster.view.image, GROUP, defaults).heartbeatIntervalMs).toBe(500);
  expect(pollTimingOf(emptyImage(), GROUP, defaults).heartbeatIntervalMs).toBe(1_000);
});
