// What resets and recoveries do to the metadata of a transform with states.
import { basisIn, basisText, type GroupId, type MemberId } from "@stratalog/base";
import { offsetFields, replayGroups } from "@stratalog/groups";
import type { CommitEach } from "@stratalog/services";
import { beforeEach, expect, it } from "vitest";
import { billingCluster, billingSteps } from "../testing/billing-group.ts";
import type { CoordinatorCluster } from "../testing/coordinator-cluster.ts";
import { PollingMember } from "../testing/polling-member.ts";
import { GROUPS_KIND } from "./groups-kind.ts";
import { rewound } from "./groups-recovery.ts";

const GROUP = "billing" as GroupId;
const KAFKA_TOOL = { memberId: "" as MemberId, generation: -1 };
const BASIS = { states: "c/totals", input: "c/orders", partitionCount: 4, offset: 5, changedAt: 3 };
const NOTES = ' {"after":["front"]}';

let cluster: CoordinatorCluster;
const { soon } = billingSteps(() => cluster);
const leader = () => cluster.brokers.find((one) => one.coordinators.leads(GROUP))!;

/** Commits by Kafka's protocol, and resolves with the metadata that the offset then has. */
async function commit(committer: CommitEach["committer"], offset: number, metadata = "") {
  const { coordinators } = leader();
  const offsets = [{ topic: "orders", partition: 0, offset, metadata }];
  await soon(coordinators.kafkaGroups.commitEach({ groupId: GROUP, committer, offsets }));
  return (await soon(coordinators.fetchOffsets(GROUP, "all")))[0]!.metadata;
}

beforeEach(async () => {
  cluster = await billingCluster();
  await commit(KAFKA_TOOL, 5, basisText(BASIS) + NOTES);
});

it("a reset keeps the basis and the notes, and no other metadata", async () => {
  const kept = basisText({ ...BASIS, isReset: true }) + NOTES;
  for (const offset of [6, 7]) expect(await commit(KAFKA_TOOL, offset)).toBe(kept);
  expect(await commit(KAFKA_TOOL, 8, "mine")).toBe("mine");
  expect(await commit(KAFKA_TOOL, 9)).toBe("");
});

it("a member that reads without the states drops their basis", async () => {
  const member = new PollingMember(cluster, GROUP, 1);
  await member.poll();
  expect(await commit(member.committer, 6)).toBe("");
});

it("a recovery notes where the input ends, even behind the group's offset", async () => {
  await commit(KAFKA_TOOL, 5);
  const { state } = leader().hosts.of(GROUPS_KIND).find(GROUP).machine;
  const { groups } = rewound(state.groups.get(GROUP)!, () => 10).reduce(replayGroups, state);
  const [{ offset, metadata }] = offsetFields(groups.get(GROUP)!);
  expect(offset).toBe(5);
  expect(basisIn(metadata)).toEqual({ ...BASIS, restoredEnd: 10, isReset: false });
});
