import { brokerId } from "@stratalog/base";
import { ManualTime, testRandom } from "@stratalog/base/testing";
import { batchTasks } from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import { noServiceMetrics } from "../testing/no-service-metrics.ts";
import { createServices, type Services } from "../services.ts";
import { fakeBrokerInfo } from "../testing/fake-broker-info.ts";
import { FakeCluster } from "../testing/fake-cluster.ts";
import { FakeCoordinator } from "../testing/fake-coordinator.ts";
import { FakeDrains } from "../testing/fake-drains.ts";
import { FakeScrub } from "../testing/fake-scrub.ts";
import { FakeRepairs } from "../testing/fake-repairs.ts";
import { FakeUpgrade } from "../testing/fake-upgrade.ts";
import { fakeAccessHost } from "../testing/fake-access.ts";
import { grantsOf, SecuredCluster } from "../testing/secured-cluster.ts";
import { ANONYMOUS, type Principal } from "./principal.ts";

const principal: Principal = { ...ANONYMOUS, user: "billing", credential: { type: "certificate" } };
const call = { principal, timeoutMs: 1_000, signal: new AbortController().signal };
const refusal = expect.objectContaining({ code: "ACCESS_DENIED" });

/** Services in mode enforce, and the user "billing" with these rights. */
async function enforcing(...rights: string[]) {
  const cluster = FakeCluster.formed();
  await cluster.addTopic("orders", 1);
  const secured = await SecuredCluster.of(cluster);
  await secured.user("billing", { granted: grantsOf(...rights) });
  const coordinator = new FakeCoordinator();
  const time = new ManualTime();
  const services = createServices({
    accessHost: fakeAccessHost,
    brokerId: brokerId(1),
    clock: time,
    timers: time,
    random: testRandom,
    metrics: noServiceMetrics,
    replicas: cluster,
    metadata: cluster,
    leaders: cluster,
    health: cluster,
    controller: cluster,
    backups: cluster,
    contents: cluster,
    coordinator,
    brokerInfo: fakeBrokerInfo,
    upgrade: new FakeUpgrade(),
    drains: new FakeDrains(),
    scrub: new FakeScrub(),
    erasures: { waitsFor: () => Promise.resolve([]) },
    elections: cluster,
    stores: cluster,
    queueActivity: cluster.queueActivity,
    queueLeaders: cluster,
    repairs: new FakeRepairs(cluster),
    topicDefaults: { partitionCount: 1, config: {} },
    produceInflightBytes: 1_000,
    recoder: batchTasks,
  });
  return { services, secured, cluster, coordinator };
}

const place = { topic: "orders", partition: 0 };
const append = { ...place, acks: "all", timeoutMs: 1_000 } as const;
const read = { offset: 0, maxRecords: 1, maxBytes: 1, minBytes: 1, maxWaitMs: 0 };
const change = { broker: 1, brokers: [1], isLeaving: true, acceptsLoss: false, isDryRun: true };
const join = { type: "join", groupId: "billing", topics: ["orders"] } as never;

describe("access", () => {
  it.each<[string, string, (services: Services) => unknown]>([
    [
      "append",
      "write topic orders",
      (s) => s.produce.append({ ...append, batch: new Uint8Array(1) }, principal),
    ],
    [
      "appendWhenRoom",
      "write topic orders",
      (s) => s.produce.appendWhenRoom({ ...append, batch: new Uint8Array(1) }, principal),
    ],
    [
      "fetch",
      "read topic orders",
      (s) => s.fetch.fetchRecords({ ...place, ...read, signal: call.signal }, principal),
    ],
    [
      "create",
      "manage topic new",
      (s) => s.topics.create({ name: "new", config: {}, isDryRun: true }, call),
    ],
    ["delete", "manage topic orders", (s) => s.topics.delete({ name: "orders" }, call)],
    ["describe", "describe topic orders", async (s) => s.topics.describe("orders", call)],
    [
      "grow",
      "manage topic orders",
      (s) => s.topics.addPartitions({ name: "orders", partitionCount: 2 }, call),
    ],
    [
      "alter",
      "manage topic orders",
      (s) => s.topics.alterConfig({ name: "orders", set: {}, reset: [] }, call),
    ],
    [
      "replace settings",
      "manage topic orders",
      (s) => s.topicConfig.replace({ name: "orders", config: {}, isDryRun: true }, call),
    ],
    [
      "edit settings",
      "manage topic orders",
      (s) => s.topicConfig.edit({ name: "orders", edits: [], isDryRun: true }, call),
    ],
    [
      "describe settings",
      "describe topic orders",
      async (s) => s.topicConfig.describe("orders", call),
    ],
    ["describe a broker", "describe cluster", async (s) => s.broker.settings(1, call)],
    ["describe a disk", "describe cluster", (s) => s.broker.storedData("all", call)],
    ["describe replication", "describe cluster", async (s) => s.cluster.replication(call)],
    ["describe the upgrade", "describe cluster", (s) => s.cluster.describeUpgrade(call)],
    ["describe a drain", "describe cluster", async (s) => s.drains.describe(1, call)],
    [
      "drain a broker",
      "manage cluster",
      async (s) => s.drains.change({ broker: 1, durationMs: 1 }, call),
    ],
    ["elect leaders", "manage cluster", (s) => s.elections.electPreferred([place], call)],
    ["describe repairs", "describe cluster", (s) => s.repairs.describe(call)],
    ["describe the scrub", "describe cluster", async (s) => s.scrub.describe(call)],
    ["start a scrub", "manage cluster", async (s) => s.scrub.start(call)],
    ["repair now", "manage cluster", (s) => s.repairs.repairNow(call)],
    ["rebalance", "manage cluster", (s) => s.repairs.rebalance(change, call)],
    ["move", "manage cluster", (s) => s.repairs.move({ ...place, ...change }, call)],
    ["cancel a move", "manage cluster", (s) => s.repairs.cancelMove(place, call)],
    ["decommission", "manage cluster", (s) => s.repairs.decommission(change, call)],
    ["replace", "manage cluster", (s) => s.repairs.replace(change, call)],
    [
      "alter the factor",
      "manage topic orders",
      (s) =>
        s.repairs.alterReplicationFactor({ ...change, name: "orders", replicationFactor: 1 }, call),
    ],
    ["change the upgrade", "manage cluster", (s) => s.cluster.changeUpgrade("finish", call)],
    [
      "join",
      "read group billing",
      async (s) => s.groups.openSession(principal, () => {}).handle(join),
    ],
    [
      "find a coordinator",
      "describe group billing",
      async (s) => s.groups.findCoordinator("billing", call),
    ],
    [
      "commit",
      "read group billing",
      (s) => s.groups.commitOffsets({ groupId: "billing", offsets: [] }, call),
    ],
    [
      "fetch offsets",
      "describe group billing",
      (s) => s.groups.fetchOffsets("billing", "all", call),
    ],
    ["describe a group", "describe group billing", (s) => s.groups.describe("billing", call)],
    ["delete a group", "manage group billing", (s) => s.groups.delete("billing", call)],
  ])("is asked before the services %s", async (_name, expected, act) => {
    const { services } = await enforcing();
    const [right, resource, name = ""] = expected.split(" ");
    const denial = { details: { right, resource }, message: expect.stringContaining(name) };
    await expect(act(services)).rejects.toMatchObject({ code: "ACCESS_DENIED", ...denial });
  });

  it("leaves what the caller may not see out of lists and of routing", async () => {
    const { services } = await enforcing();
    const listing = { includeInternal: true, prefix: "", after: "", limit: 10 };
    expect(services.topics.list(listing, call).topics).toEqual([]);
    expect(await services.groups.list(call)).toEqual([]);
    expect(services.cluster.routing("all", call).topics).toEqual([]);
    const [answer] = services.cluster.routing(["orders"], call).topics;
    expect(answer).toMatchObject({ error: refusal });
    expect(services.cluster.describe(call).topicCount).toBe(0);
    const offsets = await services.offsets.list([{ ...place, at: "latest" }], principal);
    expect(offsets).toEqual([{ ok: false, error: refusal }]);
    const deleted = await services.offsets.deleteRecords([{ ...place, before: "end" }], call);
    expect(deleted).toEqual([{ ok: false, error: refusal }]);
  });
});

describe("a restore of a deleted topic", () => {
  const asNew = { name: "orders", newName: "mine" };

  it.each([
    [{ name: "orders" }, ["read topic orders"], "manage"],
    [asNew, ["manage topic orders", "manage topic mine"], "read"],
    [asNew, ["manage topic orders", "read topic orders"], "manage"],
    [asNew, ["read topic orders", "manage topic mine"], "manage"],
  ])("%j is denied with only %j", async (restore, rights, right) => {
    const { services } = await enforcing(...rights);
    await expect(services.topics.undelete(restore, call)).rejects.toMatchObject({
      code: "ACCESS_DENIED",
      details: { right },
    });
  });
});

describe("a hidden topic", () => {
  it("is not among the deleted topics", async () => {
    const { services, cluster } = await enforcing("describe topic mine");
    await cluster.addTopic("mine", 1);
    for (const topicId of cluster.image.topics.keys()) {
      cluster.apply({ type: "topic-soft-deleted", topicId, deletedMs: 0 });
    }
    expect(services.topics.listDeleted("", call)).toMatchObject([{ name: "mine" }]);
  });

  it("is not named when a similar name is refused", async () => {
    const { services, cluster } = await enforcing("manage topic pay_*");
    await cluster.addTopic("pay.roll", 1);
    const creating = services.topics.create({ name: "pay_roll", config: {}, isDryRun: true }, call);
    await expect(creating).rejects.toThrow("the name pay_roll is not available");
  });

  it("is unknown by its id", async () => {
    const { services, cluster } = await enforcing();
    const topicId = cluster.image.topicIds.get("orders") ?? "";
    await expect(services.topics.delete({ topicId }, call)).rejects.toThrow(
      "knows no topic with id",
    );
  });
});

describe("a right that is taken away", () => {
  it("takes the members of Kafka's clients out of their groups", async () => {
    const { services, secured, coordinator } = await enforcing(
      "read topic orders",
      "read group billing",
    );
    const left: string[] = [];
    coordinator.kafkaGroups = {
      ...coordinator.kafkaGroups,
      subscriptionOf: () => ({ topics: ["orders"], prefixes: [] }) as never,
      heartbeat: async () => ({ ok: true }),
      leave: async (_group, [member]) => [{ ok: left.push(`${member?.memberId}`) > 0 } as never],
      poll: async ({ memberId, step }) => {
        if (step === "leave") left.push(memberId);
        return { ok: true, memberId, memberEpoch: 1, heartbeatIntervalMs: 1, assigned: [] };
      },
    };
    await services.kafkaGroups.heartbeat("billing", { memberId: "classic" } as never, call);
    const client = { groupId: "billing", clientId: "", clientAddress: "" };
    await services.kafkaGroups.poll({ ...client, memberId: "consumer", step: 1 }, call);
    await secured.user("billing", { revoked: grantsOf("read topic orders") });
    expect(left).toEqual(["consumer"]);
    await secured.user("billing", { isEnabled: false });
    expect(left).toEqual(["consumer", "classic"]);
  });

  it("ends a poll that waits", async () => {
    const { services, secured } = await enforcing("read topic orders");
    const session = services.fetch.openPollSession(principal);
    session.set({ ...place, topicId: "", offset: 0, maxBytes: 100 });
    const polling = session.poll({ ...read, maxWaitMs: 1_000, signal: call.signal }, "all");
    await secured.user("billing", { revokesAll: true });
    expect(await polling).toMatchObject([{ error: refusal }]);
  });

  it.each(["read topic orders", "read group billing"])("expels a member (%s)", async (right) => {
    const { services, secured, coordinator } = await enforcing(
      "read topic orders",
      "read group billing",
    );
    const sent: unknown[] = [];
    services.groups.openSession(principal, (message) => sent.push(message)).handle(join);
    await secured.user("billing", { revoked: grantsOf(right) });
    expect(sent.at(-1)).toEqual({ type: "fenced", error: refusal });
    expect(coordinator.received.at(-1)).toMatchObject({ type: "leave" });
  });
});
