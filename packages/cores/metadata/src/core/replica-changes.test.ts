import { brokerId } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { ModelCluster, modelOf } from "../testing/model-cluster.ts";
import { isRetiredReplica } from "./broker-state.ts";
import { topicByName } from "./image.ts";
import { allGroups } from "./placed-group.ts";
import { brokersOf, foundersOf, placedReplicas, replicaOn } from "./replica-set.ts";
import { metadataFormat } from "./snapshot.ts";

/** orders/0 on brokers 1 to 3, and two empty brokers. */
function withOrders(): ModelCluster {
  const model = modelOf(3);
  model.createTopic("orders", 1);
  for (const id of [4, 5]) model.register(id);
  return model;
}

const placedOn = (model: ModelCluster): readonly number[] =>
  brokersOf(placedReplicas(model.group("orders/0").set)).toSorted((a, b) => a - b);

describe("wanted replicas", () => {
  it("keep the old ones and those of a superseded revision placed until they settle", () => {
    const model = withOrders();
    const founders = model.group("orders/0").set.replicas;
    model.want("orders/0", [1, 2, 4]);
    model.want("orders/0", [1, 2, 5]);
    expect(placedOn(model)).toEqual([1, 2, 3, 4, 5]);
    model.settle("orders/0");
    expect(placedOn(model)).toEqual([1, 2, 5]);
    expect(foundersOf(model.group("orders/0").set)).toEqual(founders);
  });

  it("do not settle by a report of an older revision", () => {
    const model = withOrders();
    model.want("orders/0", [1, 2, 4]);
    const { address, set } = model.group("orders/0");
    model.want("orders/0", [1, 2, 5]);
    model.run({ type: "settle-replicas", address, revision: set.revision! });
    expect(placedOn(model)).toEqual([1, 2, 3, 4, 5]);
  });

  it("get a new epoch on a broker whose replica was removed, and keep that of one that runs", () => {
    const model = withOrders();
    const epochs: number[] = [];
    for (const brokers of [
      [1, 2, 4],
      [1, 2, 3],
      [1, 2, 4],
    ]) {
      model.want("orders/0", brokers);
      model.settle("orders/0");
      epochs.push(model.group("orders/0").set.replicas[2]!.replicaEpoch);
    }
    const { set } = model.group("orders/0");
    const first = foundersOf(set)[0]!.replicaEpoch;
    expect(new Set([first, ...epochs]).size).toBe(4);
    expect(replicaOn(set, brokerId(1))?.replicaEpoch).toBe(first);
  });

  it("are refused when another change came first", () => {
    const model = withOrders();
    const { address } = model.group("orders/0");
    model.want("orders/0", [1, 2, 4]);
    const late = { address, revision: 0, brokers: [brokerId(5)], renewed: [] };
    expect(() => model.run({ type: "want-replicas", reason: "moved", ...late })).toThrow(
      /came first/,
    );
  });

  it("survive a snapshot, with the states of brokers", () => {
    const model = withOrders();
    model.want("orders/0", [1, 2, 4]);
    model.want("orders/0", [3, 2, 1]);
    model.want("controller", [1, 2, 4]);
    model.run({ type: "decommission-brokers", brokerIds: [brokerId(5)], isLeaving: true });
    model.run({ type: "remove-broker", brokerId: brokerId(5) });
    const loaded = metadataFormat.decodeSnapshot(metadataFormat.encodeSnapshot(model.image));
    if (!loaded.ok) throw new Error(loaded.reason);
    expect(allGroups(loaded.value)).toEqual(allGroups(model.image));
    expect(loaded.value).toMatchObject({
      brokers: model.image.brokers,
      brokerStates: model.image.brokerStates,
    });
  });
});

it("a topic of one broker grows with the cluster, unless its factor was chosen", () => {
  const model = new ModelCluster([undefined]);
  model.createTopic("orders", 1);
  model.createTopic("chosen", 1, 1);
  const grows = (name: string) => topicByName(model.image, name)?.growsWithCluster === true;
  expect([grows("orders"), grows("chosen")]).toEqual([true, false]);
});

describe("a broker", () => {
  const leave = (...ids: number[]) =>
    ({ type: "decommission-brokers", brokerIds: ids.map(brokerId), isLeaving: true }) as const;
  const replace = (id: number, acceptsLoss = false) =>
    ({ type: "replace-broker", brokerId: brokerId(id), acceptsLoss }) as const;

  it("cannot leave when the others are too few for a topic", () => {
    const model = withOrders();
    model.run(leave(1, 2));
    expect(() => model.run(leave(3))).toThrow(
      /too few for the replication factor of orders.*cluster replace/,
    );
  });

  it("is removed only without replicas", () => {
    const model = withOrders();
    model.run(leave(1));
    model.run({ type: "remove-broker", brokerId: brokerId(1) });
    expect(model.image.brokers.size).toBe(5);
    model.heal();
    model.run({ type: "remove-broker", brokerId: brokerId(1) });
    expect(model.image.brokers.size).toBe(4);
  });

  it("returns with a new directory, and never with an earlier one", () => {
    const model = new ModelCluster(["a", "b", "c", "d"]);
    const id = brokerId(4);
    const directories = [];
    for (let round = 0; round < 2; round++) {
      directories.push(model.image.brokers.get(id)!.directoryId);
      model.run({ type: "mark-disk", brokerId: id, isFull: true });
      model.run(leave(4));
      model.run({ type: "remove-broker", brokerId: id });
      const firstEpoch = model.image.nextEpoch;
      const stored = metadataFormat.decodeSnapshot(metadataFormat.encodeSnapshot(model.image));
      expect(stored.ok && stored.value.brokerStates).toEqual(model.image.brokerStates);
      for (const directoryId of directories) {
        expect(() => model.register(4, { directoryId })).toThrow(/was decommissioned/);
      }
      model.register(4);
      expect(model.image.brokerStates.get(id)).toEqual({
        brokerId: id,
        status: "in",
        firstEpoch,
        retiredDirectories: directories,
        isFull: false,
      });
      expect(() => model.register(4)).toThrow(/is registered with data directory/);
    }
  });

  it("gets no new partitions while it leaves or its disk is full", () => {
    const model = withOrders();
    model.run(leave(4));
    model.run({ type: "mark-disk", brokerId: brokerId(5), isFull: true });
    model.createTopic("later", 6);
    const used = allGroups(model.image).flatMap(({ set }) => brokersOf(set.replicas));
    expect(new Set(used)).toEqual(new Set([1, 2, 3]));
  });

  it("gets in with another directory only after it was replaced, and the old one never again", () => {
    const model = withOrders();
    const { directoryId } = model.image.brokers.get(brokerId(3))!;
    expect(() => model.register(3)).toThrow(/strata cluster replace 3/);
    expect(() => model.run(replace(3))).toThrow(/is running with its data directory/);
    model.fence(3);
    model.run(replace(3));
    expect(() => model.fence(3, false)).toThrow(/no registration/);
    expect(() => model.register(3, { directoryId })).toThrow(/was replaced/);
    model.register(3);
    expect(() => model.register(3)).toThrow(/is registered with/);
    const old = replicaOn(model.group("orders/0").set, brokerId(3))!;
    expect(isRetiredReplica(model.image, old)).toBe(true);
  });

  it("counts as needed when an abandoned move may have made it the only voter", () => {
    const model = modelOf(3);
    model.createTopic("single", 1, 1);
    model.register(4);
    model.want("single/0", [4]);
    model.want("single/0", model.brokersOf("single/0"));
    model.fence(4);
    expect(() => model.run(replace(4))).toThrow(/no majority of single/);
  });

  it("is replaced with the only copy of a partition only when the loss is accepted", () => {
    const model = modelOf(3);
    model.createTopic("single", 3, 1);
    model.fence(3);
    expect(() => model.run(replace(3))).toThrow(/no majority of single\/\d;/);
    expect(() => model.run(replace(3, true))).not.toThrow();
  });
});
