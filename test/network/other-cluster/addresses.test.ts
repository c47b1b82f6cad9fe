import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { PASSWORD, readAll } from "../../kit/clusters/enforced-cluster.ts";
import {
  callCounts,
  callsBeyondProbes,
  clientOf,
  startTwoClusters,
  type TwoClusters,
} from "./two-clusters.ts";

const MISMATCH = { code: "CLUSTER_ID_MISMATCH", outcomeUnknown: false };
const DIRECT = { route: "direct" } as const;
const record = { topic: "orders", key: "ann", value: 1 };
const auth = { user: "ops", password: PASSWORD };

describe("with two clusters at one address", () => {
  let two: TwoClusters;

  beforeAll(async () => {
    two = await startTwoClusters();
  });
  beforeEach(() => two.leadTo(two.own));
  afterAll(() => two?.stop());

  async function withOrders(log: ReturnType<typeof clientOf>) {
    await log
      .admin()
      .createTopic({ name: "orders", partitions: 1, keyIndex: true, ifNotExists: true });
    return log;
  }

  it("a port forward serves everything while the advertised address leads elsewhere", async () => {
    await two.leadTo(two.other);
    const before = await callsBeyondProbes(two.other);
    const log = await withOrders(clientOf([two.own]));
    await log.producer().send(record);
    expect(await readAll(log.replay({ topic: "orders" }))).toHaveLength(1);
    expect(await callsBeyondProbes(two.other)).toEqual(before);
  });

  it("a direct client gets what any broker can serve, and the rest names both clusters", async () => {
    await two.leadTo(two.other);
    const log = await withOrders(clientOf([two.own], DIRECT));
    const { clusterId: expectedClusterId } = await log.admin().describeCluster();
    const { clusterId } = await clientOf([two.other]).admin().describeCluster();
    const foreignAddress = two.proxy.address;
    const error = {
      ...MISMATCH,
      message: expect.stringMatching(`${foreignAddress} .*${clusterId}.*${expectedClusterId}`),
      details: { subcode: "other-cluster", foreignAddress, clusterId, expectedClusterId },
    };
    await expect(log.admin().deleteGroup("billing")).rejects.toMatchObject(error);
    await expect(log.producer().send(record)).rejects.toMatchObject(error);
    await log.admin().createTopic({ name: "later", partitions: 1 });
  });

  it("direct consumers, transforms and job loops end with the error", async () => {
    await two.leadTo(two.other);
    const before = await callsBeyondProbes(two.other);
    await (await withOrders(clientOf([two.own])))
      .admin()
      .createQueue({ name: "mail", partitions: 1 });
    const member = () =>
      clientOf([two.own], DIRECT).consumer({ group: "billing", topics: ["orders"] });
    await expect(member().run({ handler: () => {} })).rejects.toMatchObject(MISMATCH);
    await expect(member().transform({ handler: () => {} })).rejects.toMatchObject(MISMATCH);
    await expect(
      clientOf([two.own], DIRECT).queue({ name: "mail" }).jobs().next(),
    ).rejects.toMatchObject(MISMATCH);
    expect(await callsBeyondProbes(two.other)).toEqual(before);
  });

  it("a list of two clusters' brokers leads to the first that responds", async () => {
    const before = await callsBeyondProbes(two.other);
    await two.leadTo(two.other);
    const log = await withOrders(clientOf([two.own, two.proxy, two.other]));
    await log.producer().send(record);
    expect(await callsBeyondProbes(two.other)).toEqual(before);
  });

  it("a client refuses a cluster that takes over its address, and goes on when its own is back", async () => {
    const log = await withOrders(clientOf([two.proxy]));
    const calls = [
      () => log.admin().alterConfig("orders", { reset: ["retention.ms"] }),
      () => log.producer().send(record),
      () => log.stream({ topic: "orders" }).last("ann"),
      () => readAll(log.replay({ topic: "orders" })),
    ];
    for (const call of calls) await call();
    const before = await callsBeyondProbes(two.other);
    await two.leadTo(two.other);
    for (const call of calls) await expect(call()).rejects.toMatchObject(MISMATCH);
    expect(await callsBeyondProbes(two.other)).toEqual(before);
    await two.leadTo(two.own);
    for (const call of calls) await call();
  });

  it("a change that finds its connection dropped checks the address again", async () => {
    const log = await withOrders(clientOf([two.proxy]));
    const before = await callsBeyondProbes(two.other);
    two.proxy.drop();
    two.proxy.ports = [two.other.plan.clientPort];
    // Only a connection that has been quiet for a second is pinged before a change.
    await delay(1_100);
    await expect(log.admin().deleteTopic("orders")).rejects.toMatchObject(MISMATCH);
    expect(await callsBeyondProbes(two.other)).toEqual(before);
  });

  it("calls at a confirmed address need no further probes", async () => {
    const log = await withOrders(clientOf([two.proxy]));
    const probes = async () =>
      (await callCounts(two.own)).filter((line) => line.includes("GetMetadata"));
    const before = await probes();
    for (let call = 0; call < 5; call++) await log.admin().describeCluster();
    expect(await probes()).toEqual(before);
  });

  describe("and access control", () => {
    it("probes are not reported as violations", async () => {
      await (await withOrders(clientOf([two.own])))
        .access()
        .init({ name: "ops", password: PASSWORD });
      const log = clientOf([two.own], { auth });
      await log.producer().send(record);
      expect((await log.access().describeActivity()).refusals).toEqual([]);
    });

    it("a user without permissions can confirm an address", async () => {
      const access = clientOf([two.own], { auth }).access();
      await access.setMode("enforce");
      await access.createUser({ name: "guest", password: PASSWORD });
      const guest = clientOf([two.own], { auth: { ...auth, user: "guest" } });
      expect(await guest.admin().listGroups()).toEqual([]);
    });

    it("another cluster is refused whether or not it knows the user", async () => {
      await clientOf([two.other]).access().init({ name: "ops", password: PASSWORD });
      await clientOf([two.other], { auth }).access().setMode("enforce");
      await two.leadTo(two.other);
      await clientOf([two.own], { auth }).producer().send(record);
      const log = clientOf([two.own], { auth, ...DIRECT });
      await expect(log.producer().send(record)).rejects.toMatchObject(MISMATCH);
      const { token } = await log.access().createToken({ user: "ops" });
      const unknown = clientOf([two.own], { auth: { token }, ...DIRECT });
      await expect(unknown.producer().send(record)).rejects.toMatchObject({
        code: MISMATCH.code,
        details: { foreignAddress: two.proxy.address },
      });
      await unknown.admin().describeTopic("orders");
    });
  });
});
