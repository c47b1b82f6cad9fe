import { brokerId, type ReplicaIdentity } from "@stratalog/base";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ModelCluster, modelOf } from "../../testing/model-cluster.ts";
import { stayingBrokers } from "../broker-state.ts";
import { allGroups, type PlacedGroup } from "../placed-group.ts";
import { rackOf } from "../placement.ts";
import { brokersOf, joiningReplicas, targetReplicas } from "../replica-set.ts";
import { wantCommand } from "./replica-change.ts";
import { requestedMove } from "./requested-move.ts";

const GIB = 1024 ** 3;

function withOrders(partitionCount: number, ...spares: readonly number[]): ModelCluster {
  const model = modelOf(3);
  model.createTopic("orders", partitionCount);
  for (const id of spares) model.register(id);
  return model;
}

/** Replicas of a topic on each broker, or only preferred leaders. */
function counts(model: ModelCluster, name: string, first = Number.POSITIVE_INFINITY): number[] {
  const used = allGroups(model.image)
    .filter(({ topic }) => topic?.name === name)
    .flatMap(({ set }) => brokersOf(set.replicas.slice(0, first)));
  return [...model.image.brokers.keys()].map((id) => used.filter((each) => each === id).length);
}

describe("repair", () => {
  it.each([3, 4])("promises to replace one of %i brokers only if there is a spare", (count) => {
    const model = count === 3 ? withOrders(6) : withOrders(6, 4);
    model.states.set(3, "away");
    const [first] = model.plan().pending;
    expect(first?.state).toBe("waiting");
    expect(first?.detail.includes("no other broker can take")).toBe(count === 3);
  });

  it("waits for a broker that is away, and replaces a lost one: the controller first, two at a time", () => {
    const model = withOrders(6, 4);
    model.states.set(3, "away");
    expect(model.plan().changes).toEqual([]);
    model.states.set(3, "lost");
    const { changes, pending } = model.plan();
    expect(changes.map(({ placed }) => placed.name)).toEqual([
      "controller",
      "orders/0",
      "orders/1",
    ]);
    expect(pending[0]).toMatchObject({ state: "waiting", reason: "lost", from: [3], to: [4] });
    expect(model.plan().changes).toEqual([]);
    model.heal();
    expect(counts(model, "orders")).toEqual([6, 6, 0, 6]);
    expect(counts(model, "orders", 1)).toEqual([2, 2, 0, 2]);
  });

  it("begins with the groups that have the fewest copies", () => {
    const model = modelOf(5);
    model.createTopic("wide", 4, 5);
    model.register(6);
    model.states.set(5, "lost");
    model.damage("wide/3", 4);
    expect(model.plan().changes[0]?.placed.name).toBe("wide/3");
  });

  it("is not held up by moves for balance", () => {
    const model = withOrders(12, 4);
    expect(model.plan().changes).toHaveLength(2);
    model.damage("orders/11", 1);
    expect(model.plan().changes).toMatchObject([{ reason: "damaged", renewed: [] }]);
  });

  it("renews a damaged replica on its own broker when there is no other", () => {
    const model = withOrders(1);
    model.damage("orders/0", 2);
    expect(model.heal()).toMatchObject({ changes: [{ renewed: [2] }], pending: [] });
  });

  it("leaves the files of a group without a majority alone", () => {
    const model = withOrders(1, 4);
    model.damage("orders/0", 1);
    model.damage("orders/0", 2);
    const blocked = { state: "blocked", detail: expect.stringContaining("cluster recover") };
    expect(model.heal()).toMatchObject({ changes: [], pending: [blocked] });
  });

  it("renews no replica of a group that loses its majority during a change", () => {
    const model = withOrders(1, 4);
    model.states.set(3, "lost");
    model.plan();
    model.damage("orders/0", 2);
    expect(model.plan()).toMatchObject({ changes: [], pending: [{ state: "blocked" }] });
  });

  it("says what is missing: a broker, or room, with other moves counted", () => {
    const model = withOrders(2);
    model.states.set(3, "lost");
    expect(model.plan().pending[1]?.detail).toMatch(/add one/);
    model.register(4);
    model.roomBytes.set(4, 2 * GIB);
    const blocked = { state: "blocked", detail: "no broker has room for 1.1 GiB (4: 921.6 MiB)" };
    expect(model.plan().pending).toMatchObject([blocked]);
    expect(model.plan().pending).toMatchObject([blocked]);
  });

  it("goes back to the old replica when the target of a move is lost", () => {
    const model = withOrders(1, 4, 5);
    model.want("orders/0", [1, 2, 4]);
    model.states.set(4, "lost");
    expect(model.plan().changes).toMatchObject([{ brokers: [1, 2, 3] }]);
  });
});

describe("a replication factor", () => {
  it("goes from 1 to 3 in one change, never through 2", () => {
    const model = modelOf(1);
    model.createTopic("orders", 6);
    for (const id of [2, 3]) model.register(id);
    model.run({ type: "alter-replication-factor", name: "orders", replicationFactor: 3 });
    model.states.set(3, "away");
    expect(model.plan().changes).toEqual([]);
    model.states.clear();
    model.heal();
    expect(model.brokersOf("controller")).toEqual([1, 2, 3]);
    expect(counts(model, "orders", 1)).toEqual([2, 2, 2]);
  });

  it("is lowered to the replicas that are there", () => {
    const model = withOrders(6);
    model.states.set(2, "away");
    model.run({ type: "alter-replication-factor", name: "orders", replicationFactor: 1 });
    model.heal();
    expect(counts(model, "orders")[1]).toBe(0);
  });
});

describe("balance", () => {
  it("gives a new broker its share of each topic once it is steady, with no move to spare", () => {
    const model = withOrders(12);
    model.createTopic("clicks", 8);
    model.register(4);
    model.states.set(4, "up");
    expect(model.plan().changes).toEqual([]);
    model.states.clear();
    const copies = model
      .heal()
      .changes.filter(({ placed, brokers }) =>
        brokers.some((id) => !brokersOf(placed.set.replicas).includes(id)),
      );
    expect(copies).toHaveLength(15);
    expect([counts(model, "orders"), counts(model, "clicks")]).toEqual([
      [9, 9, 9, 9],
      [6, 6, 6, 6],
    ]);
    expect(counts(model, "orders", 1)).toEqual([3, 3, 3, 3]);
  });

  it("gives nothing to a broker on which replicas fail", () => {
    const model = withOrders(12, 4);
    model.suspects.add(4);
    expect(model.heal().changes).toEqual([]);
  });

  it("spreads replicas over racks, whatever that does to the counts", () => {
    const model = new ModelCluster(["a", "a", "b"]);
    model.createTopic("orders", 6);
    model.register(4, { rack: "c" });
    model.heal();
    expect(counts(model, "orders")).toEqual([3, 3, 6, 6]);
  });

  it("leaves a partition where an operator has put it", () => {
    const model = modelOf(3);
    model.createTopic("single", 3, 1);
    for (const partition of [0, 1, 2]) {
      model.want(`single/${partition}`, [2]);
      model.settle(`single/${partition}`);
      const change = requestedMove(model.image, model, {
        topic: "single",
        partition,
        brokers: [brokerId(1)],
      });
      if (change !== undefined && "placed" in change) model.run(wantCommand(change));
    }
    model.heal();
    expect(counts(model, "single")).toEqual([3, 0, 0]);
  });
});

it("an operator's move is refused for a broker that cannot take it, and during another", () => {
  const model = withOrders(1, 4, 5);
  const move = (...brokers: number[]) =>
    requestedMove(model.image, model, {
      topic: "orders",
      partition: 0,
      brokers: brokers.map(brokerId),
    });
  model.roomBytes.set(5, GIB);
  expect(move(1, 2, 9)).toMatchObject({ code: "UNKNOWN_BROKER" });
  expect(move(1, 2)).toMatchObject({ message: expect.stringContaining("replication factor 3") });
  expect(move(1, 2, 5)).toMatchObject({ message: expect.stringContaining("has room for 1.0 GiB") });
  model.want("orders/0", [1, 2, 4]);
  expect(move(1, 3, 4)).toMatchObject({ code: "REASSIGNMENT_IN_PROGRESS" });
});

it("after any history no change gives up a good copy, and all changes end", async () => {
  await fc.assert(
    fc.property(fc.nat(), (seed) => {
      const model = new ModelCluster(["a", "b", "a", "c"], { seed });
      const pick = <T>(items: readonly T[]): T => items[model.random.below(items.length)]!;
      const good = ({ group }: PlacedGroup, replicas: readonly ReplicaIdentity[]): number =>
        replicas.filter((replica) => model.troubleOf(group, replica) === undefined).length;
      const rackCount = (replicas: readonly ReplicaIdentity[]): number =>
        new Set(replicas.map((replica) => rackOf(model.image, replica.brokerId))).size;
      model.createTopic("orders", 6);
      model.createTopic("single", 3, 1);
      for (let round = 0; round < 25; round++) {
        const staying = stayingBrokers(model.image).map((broker) => broker.brokerId);
        const [id, some] = [pick(staying), pick(allGroups(model.image))];
        pick([
          () => model.states.set(id, pick(["away", "lost", "drained"] as const)),
          () => model.states.clear(),
          () => model.register(model.image.brokers.size + 1, { rack: pick(["a", "b", "c"]) }),
          () => model.damage(some.name, pick(targetReplicas(some.set)).brokerId),
          () =>
            model.run({
              type: "alter-replication-factor",
              name: pick(["orders", "single"]),
              replicationFactor: pick([1, 2, 3]),
            }),
          () =>
            staying.length > 3 &&
            model.run({ type: "decommission-brokers", brokerIds: [id], isLeaving: true }),
        ])();
        for (const { placed, reason } of model.plan().changes) {
          const { set } = model.group(placed.name);
          const factor = placed.topic?.replicationFactor ?? 3;
          // New replicas that are away for now hold the change up, and cost no copy.
          const promised =
            good(placed, targetReplicas(set)) +
            joiningReplicas(set).length -
            good(placed, joiningReplicas(set));
          expect(promised).toBeGreaterThanOrEqual(Math.min(factor, good(placed, set.replicas)));
          if (reason === "balance")
            expect(rackCount(targetReplicas(set))).toBeGreaterThanOrEqual(rackCount(set.replicas));
        }
        for (const placed of allGroups(model.image)) {
          const joining = joiningReplicas(placed.set);
          if (good(placed, joining) === joining.length && pick([true, false]))
            model.settle(placed.name);
        }
      }
      model.states.clear();
      expect(
        model.heal().pending.filter(({ detail }) => !detail.startsWith("no majority")),
      ).toEqual([]);
    }),
    { numRuns: 100 },
  );
});
