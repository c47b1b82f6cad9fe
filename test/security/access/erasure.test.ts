// An erasure mark needs the permission to delete records, on every way into a partition.
import { DEADLINES } from "@stratalog/base/testing";
import type { Stratalog } from "@stratalog/client";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  codeOf,
  type EnforcedCluster,
  grants,
  readAll,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";

const password = "a long enough password";
const topic = "bank";
const HEADER = "stratalog.erase";
const MARK = { value: null, headers: { [HEADER]: "" } };
const SNAPSHOTS = { initial: () => 0, fold: () => 0, snapshots: { topic: "states" } };
const LIMITS = { timeoutMs: 30_000 };
const headers = [{ key: HEADER, value: new Uint8Array() }];

let rig: EnforcedCluster;
beforeAll(async () => {
  rig = await startEnforced();
  for (const name of [topic, "states"]) {
    const erasure = { withinMs: 86_400_000 };
    await rig.root.admin().createTopic({ name, partitions: 1, keyIndex: true, erasure });
  }
  const rights = ["read topic bank", "write topic bank", "read topic states", "write topic states"];
  await rig.access.createUser({ name: "writer", password, grants: grants(...rights) });
  const more = grants(...rights, "manage topic bank");
  await rig.access.createUser({ name: "manager", password, grants: more });
});
afterAll(() => rig.stop());

const countOf = async (key: string) =>
  (await readAll(rig.root.replay({ topic }))).filter(
    (record) => Buffer.from(record.key).toString() === key,
  ).length;

async function call(log: Stratalog, service, method, request) {
  return await (await log.connection({ brokerId: 1 })).call(service, method, request, LIMITS);
}

async function sendWithKafkajs(username: string, key: string): Promise<void> {
  const producer = new Kafka({
    connectionTimeout: DEADLINES.waitMs,
    brokers: rig.cluster.kafkaAddresses,
    logLevel: logLevel.NOTHING,
    sasl: { mechanism: "scram-sha-256", username, password },
  }).producer({ createPartitioner: Partitioners.DefaultPartitioner, retry: { retries: 0 } });
  await producer.connect();
  try {
    await producer.send({ topic, compression: 1, messages: [{ key, ...MARK }] });
  } finally {
    await producer.disconnect();
  }
}

const ERASE_ANY = { erase: true, expected: "any" } as const;
const WAYS: Record<string, (log: Stratalog, key: string, user: string) => Promise<unknown>> = {
  "stream.delete": (log, key) => log.stream({ topic }).delete(key, ERASE_ANY),
  "tx.delete": (log, key) =>
    log.updateStreams((tx) => tx.delete(log.stream({ topic }), key, ERASE_ANY)),
  "producer.send": (log, key) => log.producer().send({ topic, key, ...MARK }),
  "gRPC's Produce": (log, key) =>
    call(log, "ProduceService", "produce", {
      topic,
      records: [{ key: Buffer.from(key), headers }],
    }),
  "gRPC's Append": (log, key) =>
    call(log, "StreamService", "append", { topic, key: Buffer.from(key), events: [{ headers }] }),
  "gRPC's AppendMany": (log, key) => {
    const streams = [{ key: Buffer.from(key), events: [{ headers }] }];
    return call(log, "StreamService", "appendMany", { topic, streams });
  },
  "Kafka's Produce": (_log, key, user) => sendWithKafkajs(user, key),
};

describe.each(Object.entries(WAYS))("a mark through %s", (key, send) => {
  it("is refused with write, and stored with manage", async () => {
    const as = (user: string) => send(rig.connect({ user, password }), key, user);
    await expect(as("writer")).rejects.toThrow(/manage|Not authorized/);
    expect(await countOf(key)).toBe(0);
    await as("manager");
    expect(await countOf(key)).toBe(1);
  });
});

it("a refused erasure does not fail the appends around it", async () => {
  const stream = rig.connect({ user: "writer", password }).stream({ topic });
  await stream.append("first", [1]);
  const calls = [
    stream.append("before", [1]),
    stream.delete("first", { erase: true }),
    stream.append("after", [1]),
    stream.delete("plain"),
  ];
  expect(await Promise.all(calls.map(codeOf))).toEqual(["OK", "ACCESS_DENIED", "OK", "OK"]);
});

it("nothing is erased without the permission for the snapshots too", async () => {
  const stream = rig.connect({ user: "manager", password }).stream({ topic, ...SNAPSHOTS });
  await expect(stream.delete("saved", ERASE_ANY)).rejects.toMatchObject({
    code: "ACCESS_DENIED",
    message: expect.stringContaining("nothing was erased"),
  });
  expect(await countOf("saved")).toBe(0);
});

it("a writer's snapshots get their owner, which an eraser who cannot see them must heed", async () => {
  const erasure = { withinMs: 86_400_000 };
  for (const name of ["people", "people-states"])
    await rig.root.admin().createTopic({ name, partitions: 1, keyIndex: true, erasure });
  const onPeople = ["read topic people", "write topic people"];
  const onStates = ["read topic people-states", "write topic people-states", "read topic bank"];
  await rig.access.createUser({
    name: "service",
    password,
    grants: grants(...onPeople, ...onStates),
  });
  const erasing = grants(...onPeople, "manage topic people");
  await rig.access.createUser({ name: "privacy", password, grants: erasing });
  const service = rig.connect({ user: "service", password });
  const snapshots = { topic: "people-states" };
  const people = service.stream({ topic: "people", ...SNAPSHOTS, snapshots, snapshotEvery: 1 });
  await people.update("ann", { decide: () => [1] });
  await people.close();
  const plain = rig.connect({ user: "privacy", password }).stream({ topic: "people" });
  await expect(plain.delete("ann", { erase: true })).rejects.toMatchObject({
    code: "ACCESS_DENIED",
    message: expect.stringMatching(/nothing was erased.*people-states/),
  });
  for (const change of [
    { set: { "snapshots.of": "bank" } },
    { set: { "snapshots.of": "people", "segment.ms": "5000" } },
    { reset: ["snapshots.of"] },
  ]) {
    expect(await codeOf(service.admin().alterConfig("people-states", change))).toBe(
      "ACCESS_DENIED",
    );
  }
});

it("a schedule cannot send a mark", async () => {
  await rig.root.admin().createQueue({ name: "audit", topic, from: "earliest" });
  const job = { key: "ann", ...MARK };
  const schedule = rig.root
    .queue({ name: "audit" })
    .schedule({ name: "s", everyMs: 60_000, ...job });
  await expect(schedule).rejects.toThrow("a schedule cannot erase");
});
