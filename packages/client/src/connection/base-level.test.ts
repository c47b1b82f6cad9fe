// A client of brokers below the base level, in manual time.
import { BASE_LEVEL, SeededRandom, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { messageCodec } from "@stratalog/protocol";
import { expect, it } from "vitest";
import { Stratalog } from "../api/stratalog.ts";

function setUp(featureLevel: number) {
  const time = new ManualTime();
  const cluster = { featureLevel };
  /** All calls and streams, apart from the requests for metadata. */
  const sent: string[] = [];
  const codec = messageCodec("GetMetadataResponse");
  const brokers = [{ brokerId: 1, host: "b1", port: 1 }];
  const topics = [{ name: "orders", partitions: [{ leaderId: 1 }] }];
  const probeCluster = async () =>
    codec.decode(codec.encode({ clusterId: "one", brokerId: 1, brokers, topics, ...cluster }));
  const call = async (_service, method) => {
    if (method === "getMetadata") return await probeCluster();
    sent.push(method);
    if (method === "changeUpgrade") cluster.featureLevel = BASE_LEVEL;
    const supported = [
      { brokerId: 1, featureLevelMin: 1, featureLevelMax: BASE_LEVEL },
      { brokerId: 2, featureLevelMin: 0, featureLevelMax: 0 },
    ];
    return { upgrade: { ...cluster, held: true, brokers: supported, silentVoterIds: [] } };
  };
  const open = (_service, method) => void sent.push(method);
  const transport = { connect: (address) => ({ address, call, open, probeCluster, close() {} }) };
  const log = new Stratalog(
    { clock: time, timers: time, random: new SeededRandom(1), transport, logger: silentLogger },
    { brokers: ["b1:1"] },
  );
  /** The result or the error of a call. */
  const outcome = async (calling: Promise<unknown>) => {
    const ended = calling.catch((error) => error);
    await time.advanceAsync(10_000);
    return await Promise.race([ended, Promise.resolve("still waiting")]);
  };
  return { time, cluster, sent, log, outcome };
}

const CALLS: Record<string, (log: Stratalog) => Promise<unknown>> = {
  send: (log) => log.producer().send({ topic: "orders", value: 1 }),
  append: (log) => log.stream({ topic: "orders" }).append("ann", [1], { expected: "none" }),
  replay: (log) => log.replay({ topic: "orders" }).batches().next(),
  consumer: (log) =>
    log
      .consumer({ group: "billing", topics: ["orders"] })
      .batches()
      .next(),
  add: (log) => log.queue({ name: "mail" }).add({ value: 1 }),
  work: (log) => log.queue({ name: "mail" }).work({ handler() {} }),
  transaction: (log) => log.producer().transaction((tx) => tx.send({ topic: "orders", value: 1 })),
  deleteTopic: (log) => log.admin().deleteTopic("orders"),
  listTopics: (log) => log.admin().listTopics(),
};

it.for(Object.keys(CALLS))("%s is refused with the step to take, and not sent", async (name) => {
  const { sent, log, outcome } = setUp(BASE_LEVEL - 1);
  expect(await outcome(CALLS[name](log))).toMatchObject({
    code: "UNSUPPORTED_VERSION",
    message: expect.stringContaining("run `strata cluster upgrade finish`"),
    outcomeUnknown: false,
  });
  expect(sent).toEqual([]);
});

it("a call waits for a broker that still replays older metadata", async () => {
  const { time, cluster, sent, log, outcome } = setUp(0);
  time.after(2_000, () => (cluster.featureLevel = BASE_LEVEL));
  expect(await outcome(CALLS.deleteTopic(log))).not.toBeInstanceOf(Error);
  expect(sent).toEqual(["deleteTopic"]);
});

it("the upgrade can be described and finished, and then the same client works", async () => {
  const { sent, log, outcome } = setUp(BASE_LEVEL - 1);
  expect(await outcome(log.admin().describeUpgrade())).toEqual({
    featureLevel: BASE_LEVEL - 1,
    isHeld: true,
    brokers: [
      { brokerId: 1, featureLevels: { min: 1, max: BASE_LEVEL } },
      { brokerId: 2, featureLevels: undefined },
    ],
    silentVoters: [],
  });
  await expect(log.admin().changeUpgrade("start")).rejects.toThrow("finish, hold");
  await outcome(log.admin().changeUpgrade("finish"));
  await outcome(CALLS.deleteTopic(log));
  expect(sent).toEqual(["describeUpgrade", "changeUpgrade", "deleteTopic"]);
});
