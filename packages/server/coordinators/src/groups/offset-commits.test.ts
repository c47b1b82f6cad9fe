import type { MemberId } from "@stratalog/base";
import type { CommitEach } from "@stratalog/services";
import { beforeEach, expect, it } from "vitest";
import { billingCluster, billingSteps } from "../testing/billing-group.ts";
import type { CoordinatorCluster } from "../testing/coordinator-cluster.ts";
import { PollingMember } from "../testing/polling-member.ts";

const GROUP = "billing";
const OUTSIDER = { memberId: "made-up" as MemberId, instanceId: "till-1", generation: -1 };

let cluster: CoordinatorCluster;
const { soon } = billingSteps(() => cluster);

beforeEach(async () => {
  cluster = await billingCluster();
});

const leader = () => cluster.brokers.find((one) => one.coordinators.leads(GROUP))!.coordinators;
const stored = () => soon(leader().fetchOffsets(GROUP, "all"));

function offsetOf(partition: number, offset: number, metadata = "", topic = "orders") {
  return { topic, partition, offset, metadata };
}

async function refusalsOf(committer: CommitEach["committer"], offsets: CommitEach["offsets"]) {
  const outcomes = await soon(
    leader().kafkaGroups.commitEach({ groupId: GROUP, committer, offsets }),
  );
  return outcomes.map(({ refusal }) => refusal);
}

const deleteTopic = (name: string) => void cluster.change({ type: "delete-topic", name });

it("a commit with a negative epoch is one from outside, whatever its ids", async () => {
  expect(await refusalsOf(OUTSIDER, [offsetOf(0, 5)])).toEqual([undefined]);
  await new PollingMember(cluster, GROUP, 1).poll();
  expect(await refusalsOf(OUTSIDER, [offsetOf(0, 6)])).toEqual(["UNKNOWN_MEMBER"]);
  expect(await stored()).toEqual([offsetOf(0, 5)]);
});

it("a member commits for any partition in its current epoch, and for its own in an earlier one", async () => {
  const [one, two] = [new PollingMember(cluster, GROUP, 1), new PollingMember(cluster, GROUP, 2)];
  await one.poll();
  const earlier = one.committer;
  for (const member of [two, one, one, two]) await member.poll();
  const [own, other] = [one.owned[0]!, two.owned[0]!];
  const both = [offsetOf(own, 5), offsetOf(other, 5)];
  expect(await refusalsOf(one.committer, both)).toEqual([undefined, undefined]);
  expect(await refusalsOf(earlier, [offsetOf(own, 6)])).toEqual([undefined]);
  expect(await refusalsOf(earlier, [offsetOf(other, 6)])).toEqual(["STALE_MEMBER_EPOCH"]);
  expect(await stored()).toEqual([offsetOf(own, 6), offsetOf(other, 5)]);
});

it("an offset of a deleted topic is not stored for a new topic of its name", async () => {
  const member = new PollingMember(cluster, GROUP, 1);
  await member.poll();
  deleteTopic("orders");
  cluster.createTopic("orders", 4);
  await cluster.run(500);
  await refusalsOf(member.committer, [offsetOf(0, 900)]);
  expect(await stored()).toEqual([]);
});

it("negative offsets come back as they were committed, and are no place in a description", async () => {
  await refusalsOf(OUTSIDER, [offsetOf(0, 5), offsetOf(1, 5)]);
  const marks = [offsetOf(0, -2), offsetOf(1, -1, "paused")];
  await refusalsOf(OUTSIDER, marks);
  cluster.failOver(cluster.brokers.find((one) => one.coordinators === leader())!.id);
  await cluster.run(50);
  expect(await stored()).toEqual(marks);
  const named = await soon(leader().fetchOffsets(GROUP, [{ topic: "orders", partitions: [0, 1] }]));
  expect(named.map(({ fromFirst }) => fromFirst)).toEqual([true, false]);
  expect((await soon(leader().describeGroup(GROUP))).offsets).toEqual([]);
});

it("an offset that cannot be stored exactly is refused alone", async () => {
  const offsets = [offsetOf(0, 2 ** 53), offsetOf(1, 2 ** 53 - 1)];
  expect(await refusalsOf(OUTSIDER, offsets)).toEqual(["OFFSET_OUT_OF_RANGE", undefined]);
  expect(await stored()).toEqual([offsets[1]]);
});

it("a commit above the limits of one command is stored", async () => {
  cluster.createTopic("wide", 100);
  const metadata = "m".repeat(4_000);
  const offsets = Array.from({ length: 100 }, (_, index) => offsetOf(index, 1, metadata, "wide"));
  expect(new Set(await refusalsOf(OUTSIDER, offsets))).toEqual(new Set([undefined]));
  expect(await stored()).toHaveLength(100);
});

it("a topic that is deleted during a commit fails only its own offsets", async () => {
  cluster.createTopic("returns", 1);
  const offsets = [offsetOf(0, 5, "", "returns"), offsetOf(0, 5)];
  // The command is handled at the end of the turn, after the request was checked.
  cluster.time.endOfTurn(() => deleteTopic("returns"));
  expect(await refusalsOf(OUTSIDER, offsets)).toEqual(["UNKNOWN_TOPIC_OR_PARTITION", undefined]);
  expect(await stored()).toEqual([offsetOf(0, 5)]);
});
