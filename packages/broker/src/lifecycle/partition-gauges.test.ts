import { PersistentMap } from "@stratalog/base";
import type { Group, PartitionKey } from "@stratalog/groups";
import { describe, expect, it, vi } from "vitest";
import { groupLags, type GroupLagDependencies } from "./partition-gauges.ts";

const TOPIC = "0c1f5f0c-53f0-4b59-8d6b-7b0f3a9e0001";

/** A group as far as its lag needs it: where it is in some partitions of one topic. */
function group(groupId: string, offsets: readonly number[], memberCount = 0): Group {
  const entries = offsets.map((offset, partition): [PartitionKey, object] => [
    `${TOPIC}:${partition}` as PartitionKey,
    { topic: "orders", offset, metadata: "", committedMs: 0 },
  ]);
  return {
    groupId,
    members: { size: memberCount },
    offsets: PersistentMap.of(entries),
    begun: new Map(),
  } as unknown as Group;
}

/** Partitions 0 and 1 end at 100, and the end of partition 2 is unknown. */
async function lagsOf(groups: readonly Group[], pause?: () => Promise<void>) {
  const partitions = [{ group: 0 }, { group: 1 }, { group: 2 }];
  const lags = await groupLags(
    {
      view: { image: { topics: new Map([[TOPIC, { partitions }]]) } },
      bounds: {
        refresh: async () => {},
        boundsOf: (number: number) => (number < 2 ? { start: 0, end: 100 } : undefined),
      },
      groups: () => groups,
    } as unknown as GroupLagDependencies,
    pause,
  );
  return lags.map(({ labels, lag }) => `${labels.group} ${labels.topic} ${lag}`);
}

describe("groupLags", () => {
  it("sums a group's partitions by topic and leaves out those without a known end", async () => {
    const groups = [group("near", [100, 95, 0]), group("far", [10, 20]), group("ahead", [120, -1])];
    expect(await lagsOf(groups)).toEqual(["far orders 170", "near orders 5", "ahead orders 0"]);
  });

  it("counts a partition without an offset only if the group reads it from its start", async () => {
    const grown = { ...group("grown", [100]), begun: new Map([[TOPIC, 1]]) } as Group;
    const groups = [grown, group("reset", [100, -2]), group("partial", [100])];
    expect(await lagsOf(groups)).toEqual([
      "grown orders 100",
      "reset orders 100",
      "partial orders 0",
    ]);
  });

  it("shows the 5,000 furthest behind", async () => {
    const abandoned = Array<Group>(4_999).fill(group("abandoned", [0]));
    const lags = await lagsOf([group("done", [100]), group("live", [99]), ...abandoned]);
    expect(lags.slice(4_999)).toEqual(["live orders 1"]);
  });

  it("shows a group with members however many abandoned ones are further behind", async () => {
    const abandoned = Array<Group>(5_000).fill(group("abandoned", [0]));
    const lags = await lagsOf([...abandoned, group("live", [99], 1)]);
    expect([lags[0], lags.length]).toEqual(["live orders 1", 5_000]);
  });

  it("reads only the offsets that have changed since the last scrape", async () => {
    let readCount = 0;
    const counted = (offset: number): Group => {
      const stored = {
        topic: "orders",
        get offset() {
          readCount++;
          return offset;
        },
      };
      const offsets = PersistentMap.of([[`${TOPIC}:0`, stored]]);
      return { ...group("g", []), offsets } as unknown as Group;
    };
    const unused = counted(10);
    await lagsOf([unused, counted(20)]);
    expect(await lagsOf([unused, counted(30)])).toEqual(["g orders 90", "g orders 70"]);
    expect(readCount).toBe(3);
  });

  it("lets other work run while it reads many offsets for the first time", async () => {
    const groups = Array.from({ length: 41 }, () => group("wide", Array(1_000).fill(0)));
    const pause = vi.fn(async () => {});
    await lagsOf(groups, pause);
    await lagsOf(groups, pause);
    expect(pause).toHaveBeenCalledTimes(2);
  });
});
