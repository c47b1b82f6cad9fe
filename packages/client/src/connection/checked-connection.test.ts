import { BASE_LEVEL, CodedError, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, it, onTestFinished } from "vitest";
import { MetadataCache } from "./core/metadata-cache.ts";
import { connect } from "../api/connect.ts";
import { FakeCluster } from "../testing/fake-cluster.ts";
import { authTransport } from "./auth/auth-transport.ts";
import { ConnectionPool } from "./connection-pool.ts";

const OWN = { clusterId: "own", featureLevel: BASE_LEVEL };

/** A user's connection to a broker of the cluster "own", which responds to probes with `probe`. */
function setUp(probe: (token?: string) => Promise<object>) {
  const clock = new ManualTime();
  const time = { clock, timers: clock };
  const sent: string[] = [];
  const call = async (_service, method, _request, { token }) => {
    sent.push(`${method} ${token ?? "anonymously"}`);
    return method === "getMetadata" ? await probe(token) : {};
  };
  const transport = authTransport({
    ...time,
    logIn: async () => ({ token: "with a token", lifetimeMs: Infinity }),
    objectionTo: () => undefined,
    transport: { connect: (address) => ({ address, call, close: () => {} }) },
  });
  const cache = Object.assign(new MetadataCache(), { clusterId: "own" });
  const owner = {
    time,
    backgroundTime: time,
    cache,
    requestTimeoutMs: 30_000,
    refreshBrokers: async () => {},
  };
  const connection = new ConnectionPool(transport, owner).get("broker:1");
  const change = (timeoutMs = 30_000) =>
    connection.call("AdminService", "deleteTopic", {}, { timeoutMs }).catch((error) => error);
  return { clock, sent, change };
}

it("sends no token to another cluster", async () => {
  const { sent, change } = setUp(async () => ({ clusterId: "other" }));
  expect(await change()).toMatchObject({ details: { subcode: "other-cluster" } });
  expect(sent).toEqual(["getMetadata anonymously"]);
});

it("repeats a probe with credentials after a refusal that names no cluster", async () => {
  const { sent, change } = setUp(async (token) => {
    if (token === undefined) throw new CodedError("AUTHENTICATION_FAILED", "log in");
    return OWN;
  });
  await change();
  expect(sent).toEqual([
    "getMetadata anonymously",
    "getMetadata with a token",
    "deleteTopic with a token",
  ]);
});

it("lets calls share a slow probe, each for its whole timeout", async () => {
  const { clock, sent, change } = setUp(
    () => new Promise((resolve) => void clock.after(20_000, () => resolve(OWN))),
  );
  const [short, long] = [change(300), change()];
  await clock.advanceAsync(25_000);
  expect(await short).toMatchObject({ code: "REQUEST_TIMED_OUT", outcomeUnknown: false });
  expect(await long).toEqual({});
  expect(sent).toEqual(["getMetadata anonymously", "deleteTopic with a token"]);
});

it("sends nothing to a broker whose cluster has not formed", async () => {
  const { sent, change } = setUp(() => Promise.reject(new CodedError("CLUSTER_NOT_FORMED", "")));
  expect(await change()).toMatchObject({ retriable: true, outcomeUnknown: false });
  expect(sent).toEqual(["getMetadata anonymously"]);
});

it.each([
  ["names its cluster", async () => ({ clusterId: "other" })],
  ["refuses the client", () => Promise.reject(new CodedError("AUTHENTICATION_FAILED", "log in"))],
])(
  "waits for the next leader if a stranger at the old one's address %s",
  async (_name, respond) => {
    const cluster = await FakeCluster.start(2);
    onTestFinished(() => cluster.stop());
    cluster.createTopic("orders", 1);
    const writers: number[] = [];
    cluster.fateOf = ({ brokerId }) => {
      writers.push(brokerId);
      return "store";
    };
    let probeCount = 0;
    const getMetadata = () => {
      if (++probeCount === 4) cluster.moveLeader("orders", 0, 2);
      return respond();
    };
    cluster.broker(1).extra.set("MetadataService", { getMetadata });
    await using log = connect({ brokers: [cluster.broker(2).address], logger: silentLogger });
    await log.producer().send({ topic: "orders", value: 1 });
    expect(writers).toEqual([2]);
  },
);
