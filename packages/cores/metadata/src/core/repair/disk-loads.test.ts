import { type BrokerId, brokerId } from "@stratalog/base";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { ModelCluster } from "../../testing/model-cluster.ts";
import { allGroups } from "../placed-group.ts";
import { rackOf } from "../placement.ts";
import { brokersOf } from "../replica-set.ts";

const GIB = 1024 ** 3;

/** Sizes are in GiB. A disk has 100 by default, so they are also percentages. */
class SizedCluster extends ModelCluster {
  readonly sizes = new Map<number, number>();
  readonly peaks = new Map<number, number>();
  readonly capacities = new Map<number, number>();
  diskOf = (broker: number): string | undefined => `${broker}`;

  override brokerOf(broker: BrokerId) {
    const id = this.diskOf(broker);
    if (id === undefined) return super.brokerOf(broker);
    const capacityBytes = (this.capacities.get(broker) ?? 100) * GIB;
    return {
      ...super.brokerOf(broker),
      disk: { id, capacityBytes, lowCapacityBytes: capacityBytes },
    };
  }

  override sizeBytesOf(group: number) {
    return (this.sizes.get(group) ?? 0) * GIB;
  }

  override peakBytesOf(group: number) {
    return Math.max(this.sizeBytesOf(group), (this.peaks.get(group) ?? 0) * GIB);
  }

  get held() {
    return [...this.image.brokers.keys()].map((id) =>
      allGroups(this.image)
        .filter(({ set }) => brokersOf(set.replicas).includes(id))
        .reduce((sum, { group }) => sum + (this.sizes.get(group) ?? 0), 0),
    );
  }
}

/** A broker for each list, with unreplicated partitions of these sizes. */
function holding(...brokers: number[][]) {
  const model = new SizedCluster(brokers.map(() => undefined));
  model.createTopic("t", brokers.flat().length, 1);
  const partitions = brokers.flatMap((sizes, index) =>
    sizes.map((size) => ({ id: index + 1, size })),
  );
  for (const [partition, { id, size }] of partitions.entries()) {
    model.want(`t/${partition}`, [id]);
    model.settle(`t/${partition}`);
    model.sizes.set(model.group(`t/${partition}`).group, size);
  }
  return model;
}

it("relieves a disk that is filling up, and evens out the others only on request", () => {
  const model = holding([20, 20, 20, 20], [0, 0, 0, 0], [0, 0, 0, 0], [0, 0, 0, 0]);
  model.heal();
  expect(model.held).toEqual([60, 20, 0, 0]);
  model.balancing = "now";
  model.heal();
  expect(model.held).toEqual([20, 20, 20, 20]);
});

it("goes by the share of a disk, and not by bytes", () => {
  const model = holding([4, 4], [20, 20], [10, 10]);
  model.capacities.set(1, 10);
  model.heal();
  expect(model.held).toEqual([4, 40, 24]);
});

it("keeps to the limit on concurrent moves", () => {
  const model = holding(Array(19).fill(5), [], []);
  expect(model.plan().changes).toHaveLength(2);
  expect(model.plan().changes).toEqual([]);
});

it.each([
  [
    "all disks are nearly full",
    [
      [95, 4],
      [85, 4],
      [85, 4],
    ],
  ],
  ["a partition would fill any disk", [[80], [1], [1]]],
  [
    "the disks are almost empty",
    [
      [2, 2],
      [0, 0],
      [0, 0],
    ],
  ],
])("moves nothing when %s", (_, sizes) => {
  const model = holding(...sizes);
  model.balancing = "now";
  expect(model.heal()).toEqual({ changes: [], pending: [] });
});

it.each(["shared", undefined])("balances only counts when the disk is %s", (id) => {
  const model = holding([1, 1, 1, 1], [45, 45], []);
  model.diskOf = () => id;
  model.heal();
  expect(model.held).toEqual([2, 90, 2]);
});

it.each([5, 30, 200])("comes to rest on volumes that share %i GiB of free space", (free) => {
  const model = holding([20, 20, 10, 5, 3], [8, 1, 0, 0, 0], [0, 0, 0, 0, 0]);
  model.balancing = "now";
  const moved = [];
  for (let round = 0; round < 20; round++) {
    for (const [index, held] of model.held.entries()) model.capacities.set(index + 1, held + free);
    for (const { placed } of model.plan().changes) {
      moved.push(placed.name);
      model.settle(placed.name);
    }
  }
  expect(moved).not.toEqual([]);
  expect(moved).toEqual([...new Set(moved)]);
});

it("repairs onto the emptier disk, although its broker has more replicas", () => {
  const model = holding([60], [1, 1], [5, 5, 5], [10]);
  model.balancing = "off";
  model.run({ type: "decommission-brokers", brokerIds: [brokerId(4)], isLeaving: true });
  model.heal();
  expect(model.held).toEqual([60, 12, 15, 0]);
});

it("places new partitions on a heavy disk only if the racks require it", () => {
  const model = new ModelCluster(["a", "a", "b", "b", "c"]);
  for (const id of [1, 5]) {
    model.run({ type: "mark-disk", brokerId: brokerId(id), isFull: false, isHeavy: true });
  }
  model.createTopic("t", 6, 3);
  for (let partition = 0; partition < 6; partition++) {
    expect(
      model
        .brokersOf(`t/${partition}`)
        .toSorted((a, b) => a - b)
        .join(),
    ).toMatch(/^2,[34],5$/);
  }
});

it("never returns to an earlier placement, while sizes saw-tooth and reports go missing", async () => {
  await fc.assert(
    fc.property(fc.nat(), (seed) => {
      const model = new SizedCluster(["a", "b", "a", "c", "b"], { seed });
      const below = (limit: number) => model.random.below(limit);
      const racks = (ids: readonly BrokerId[]) =>
        new Set(ids.map((id) => rackOf(model.image, id))).size;
      model.createTopic("wide", 4, 2 + below(2));
      model.createTopic("single", 10, 1);
      model.register(6, { rack: "c" });
      for (const id of [1, 2, 3, 4]) model.capacities.set(id, 50 + below(150));
      const [sizeMax, lastDisk] = [10 + below(60), 5 + below(2)];
      for (const { group, topic } of allGroups(model.image)) {
        if (topic !== undefined) model.peaks.set(group, below(3) === 0 ? 0 : below(sizeMax));
      }
      const seen = new Set<string>();
      for (let round = 0; round < 40; round++) {
        for (const [group, peak] of model.peaks)
          model.sizes.set(group, below(2) === 0 ? peak : below(peak + 1));
        model.diskOf = (id) => `${Math.min(id, lastDisk)}`;
        model.states.clear();
        if (below(5) === 0) model.states.set(1 + below(6), "away");
        model.balancing = below(2) === 0 ? "now" : "steady";
        const { changes } = model.plan();
        for (const { placed, brokers } of changes) {
          expect(racks(brokers)).toBeGreaterThanOrEqual(racks(brokersOf(placed.set.replicas)));
        }
        const groups = allGroups(model.image);
        for (const { name, set } of groups) if (set.wanted && below(3) > 0) model.settle(name);
        if (changes.length === 0) continue;
        const placement = groups
          .map(({ set }) => brokersOf((set.wanted ?? set).replicas))
          .join("|");
        expect(seen.has(placement)).toBe(false);
        seen.add(placement);
      }
      // A cluster that is balanced at its peak sizes stays still at any lower ones.
      model.states.clear();
      model.balancing = "now";
      for (const [group, peak] of model.peaks) model.sizes.set(group, peak);
      model.heal();
      for (let round = 0; round < 5; round++) {
        for (const [group, peak] of model.peaks) model.sizes.set(group, below(peak + 1));
        expect(model.plan()).toEqual({ changes: [], pending: [] });
      }
    }),
    { numRuns: 50 },
  );
});
