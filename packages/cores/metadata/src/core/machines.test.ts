import { brokerId } from "@stratalog/base";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ModelCluster } from "../testing/model-cluster.ts";
import { machineAt, machineOf, Machines } from "./machines.ts";
import { allGroups } from "./placed-group.ts";
import { metadataFormat } from "./snapshot.ts";

/** A broker for each letter, which is its host. Broker 1 is the only voter until the first plan. */
function clusterOn(hosts: string, racks = "", seed = 1): ModelCluster {
  const model = new ModelCluster([], { seed });
  for (const [at, host] of hosts.split("").entries()) {
    model.register(at + 1, { host, rack: racks[at] });
  }
  return model;
}

/** The machines of a group's replicas, sorted. */
function machinesOf(model: ModelCluster, name: string): string {
  const brokers = model.brokersOf(name).map((id) => model.image.brokers.get(brokerId(id))!);
  return brokers.map(machineOf).toSorted().join("");
}

/** The different results of `machinesOf` among the partitions. */
function layouts(model: ModelCluster): readonly string[] {
  const partitions = allGroups(model.image).filter(({ topic }) => topic !== undefined);
  return [...new Set(partitions.map(({ name }) => machinesOf(model, name)))].toSorted();
}

const risksOf = ({ image }: ModelCluster) => new Machines(image).risks(allGroups(image));

describe("a broker's machine", () => {
  it("is its peer host in any case, and one for all of loopback", () => {
    expect(["Log-1", "127.0.0.2", "::1", "127.example"].map(machineAt)).toEqual([
      "log-1",
      "localhost",
      "localhost",
      "127.example",
    ]);
  });

  it("is the configured one, also after a snapshot", () => {
    const model = clusterOn("");
    for (const [at, machine] of "aabbcc".split("").entries()) {
      model.register(at + 1, { host: `container-${at}`, machine });
    }
    model.createTopic("orders", 12);
    expect(layouts(model)).toEqual(["abc"]);
    const loaded = metadataFormat.decodeSnapshot(metadataFormat.encodeSnapshot(model.image));
    expect(loaded).toMatchObject({ value: { brokers: model.image.brokers } });
  });
});

describe("replicas are on different machines", () => {
  it("whatever the racks, through added partitions, factors, a loss, a decommission and growth", async () => {
    const machine = fc.record({
      size: fc.integer({ min: 1, max: 4 }),
      rack: fc.constantFrom("x", "y"),
    });
    const machines = fc.array(machine, { minLength: 5, maxLength: 6 });
    await fc.assert(
      fc.property(machines, fc.boolean(), fc.nat(), (all, hasRacks, seed) => {
        const hosts = all.map(({ size }, at) => "abcdef".charAt(at).repeat(size)).join("");
        const racks = hasRacks ? all.map(({ size, rack }) => rack.repeat(size)).join("") : "";
        const model = clusterOn(hosts, racks, seed);
        const expectSpread = (factor: number): void => {
          for (const layout of layouts(model)) expect(new Set(layout).size).toBe(factor);
        };
        // Each change must be right by itself, without a later move that corrects it.
        const settle = (factor: number): void => {
          for (const { placed, brokers } of model.heal().changes) {
            const used = brokers.map((id) => machineOf(model.image.brokers.get(id)!));
            expect(new Set(used).size, placed.name).toBe(brokers.length);
          }
          expectSpread(factor);
        };
        const setFactor = (replicationFactor: number): void => {
          model.run({ type: "alter-replication-factor", name: "orders", replicationFactor });
          settle(replicationFactor);
        };
        model.createTopic("orders", 6);
        model.run({ type: "add-partitions", name: "orders", partitionCount: 12 });
        expectSpread(3);
        setFactor(4);
        setFactor(3);
        for (let id = 1; hosts[id - 1] === "a"; id++) model.states.set(id, "lost");
        settle(3);
        const brokerIds = [brokerId(hosts.length)];
        model.run({ type: "decommission-brokers", brokerIds, isLeaving: true });
        settle(3);
        model.register(hosts.length + 1, { host: "b", rack: racks[hosts.indexOf("b")] });
        settle(3);
      }),
      { numRuns: 15 },
    );
  });

  it("also while one is restarted, unless the partition would have no majority", () => {
    const model = clusterOn("aaabbbccc");
    for (const id of [7, 8, 9]) model.fence(id);
    model.createTopic("orders", 6);
    expect(layouts(model)).toEqual(["abc"]);
    for (const id of [4, 5, 6]) model.fence(id);
    model.createTopic("later", 1);
    expect(machinesOf(model, "later/0")).toMatch(/^aa[bc]$/);
  });

  it("once there are enough of them, the controller's voters too", () => {
    const model = clusterOn("aaa");
    model.createTopic("orders", 6);
    model.heal();
    expect(risksOf(model)).toEqual([]);
    model.register(4, { host: "b" });
    model.heal();
    const names = ["controller", "orders/0", "orders/1", "orders/2", "orders/3"];
    expect(risksOf(model)).toEqual([{ machine: "a", groupCount: 7, names }]);
    model.register(5, { host: "c" });
    model.heal();
    expect([machinesOf(model, "controller"), ...layouts(model)]).toEqual(["abc", "abc"]);
    expect(risksOf(model)).toEqual([]);
  });

  it("after the factor has fallen", () => {
    const model = clusterOn("aaabc");
    model.heal();
    model.createTopic("orders", 6, 5);
    model.run({ type: "alter-replication-factor", name: "orders", replicationFactor: 3 });
    for (const { placed } of model.plan().changes) model.settle(placed.name);
    expect(layouts(model)).toEqual(["abc"]);
  });
});

it("brokers on one machine get the replicas that they would get on a machine each", async () => {
  await fc.assert(
    fc.property(fc.constantFrom("", "xxyyz", "xxxxy"), fc.nat(), (racks, seed) => {
      const [together, apart] = ["aaaaa", "abcde"].map((hosts) => {
        const model = clusterOn(hosts, racks, seed);
        model.fence(5);
        model.createTopic("orders", 9);
        model.fence(5, false);
        model.states.set(2, "lost");
        return model.heal().changes.map(({ placed, brokers }) => [placed.set, brokers]);
      });
      expect(together).toEqual(apart);
    }),
    { numRuns: 10 },
  );
});

it("sharing a machine is needless only while another has no replica", () => {
  const shared = (hosts: string) =>
    new Machines(clusterOn(hosts).image).needlesslyShared([1, 2, 3].map(brokerId));
  expect(["aabc", "aabb", "aaaa", "abcc"].map(shared)).toEqual([
    "a",
    undefined,
    undefined,
    undefined,
  ]);
});
