import { PersistentMap } from "@stratalog/base";
import type { Group, PartitionKey } from "@stratalog/groups";
import { describe, expect, it } from "vitest";
import { groupLags, type GroupLagParts } from "./partition-gauges.ts";

const TOPIC = "0c1f5f0c-53f0-4b59-8d6b-7b0f3a9e0001";

/** A group as far as its lag needs it: where it is in some partitions of one topic. */
function group(groupId: string, offsets: readonly number[]): Group {
  const entries = offsets.map((offset, partition): [PartitionKey, object] => [
    `${TOPIC}:${partition}` as PartitionKey,
    { topic: "orders", offset, metadata: "", committedMs: 0 },
  ]);
  return { groupId, offsets: PersistentMap.of(entries) } as unknown as Group;
}

/** Partitions 0 and 1 end at 100, and the end of partition 2 is unknown. */
async function lagsOf(groups: readonly Group[]) {
  const partitions = [{ group: 0 }, { group: 1 }, { group: 2 }];
  const lags = await groupLags({
    view: { image: { topics: new Map([[TOPIC, { partitions }]]) } },
    ends: { refresh: async () => {}, endOf: (number: number) => (number < 2 ? 100 : undefined) },
    groups: () => groups,
  } as unknown as GroupLagParts);
  return lags.map(({ labels, value }) => `${labels.group} ${labels.topic} ${value}`);
}

describe("groupLags", () => {
  it("sums a group's partitions by topic and leaves out those without a known end", async () => {
    const groups = [group("near", [100, 95, 0]), group("far", [10, 20]), group("ahead", [120, -1])];
    expect(await lagsOf(groups)).toEqual(["far orders 170", "near orders 5", "ahead orders 0"]);
  });

  it("shows the 5,000 furthest behind", async () => {
    const abandoned = Array<Group>(4_999).fill(group("abandoned", [0]));
    const lags = await lagsOf([group("done", [100]), group("live", [99]), ...abandoned]);
    expect(lags.slice(4_999)).toEqual(["live orders 1"]);
  });
});
