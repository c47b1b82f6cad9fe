// Everything bad that a stranger may send, as data: each must come to a typed error or a clean end,
// hold next to no memory, change nothing, and affect no other client. One broker in this process
// takes it all, one entry after the other, while a good client produces.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { silentLogger } from "@stratalog/base";
import { type Broker, loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { BATCHES } from "./entries/batches.ts";
import { CONNECTIONS } from "./entries/connections.ts";
import { NAMES } from "./entries/names.ts";
import { NUMBERS } from "./entries/numbers.ts";
import { ADDRESSES, PEERS } from "./entries/peers.ts";
import { PROTOBUF } from "./entries/protobuf.ts";
import { isExpected } from "../../kit/bad-requests/entry.ts";
import { AcknowledgedLoad } from "../../kit/loads/acknowledged-load.ts";
import { extraMiB, heldAtMostMiB, heldMiB, peakMiB, usePoolOfBroker } from "./memory.ts";
import { Target } from "../../kit/bad-requests/target.ts";

/** Half of it for the log's write buffers, which the good client needs meanwhile. */
const EXTRA_MIB_MAX = 2;
/** For a moment only; the attacker lives in this process too and needs some. */
const PASSING_MIB_MAX = 48;
const SECTIONS = [NAMES, NUMBERS, PROTOBUF, BATCHES, CONNECTIONS, PEERS, ADDRESSES];
const ENTRIES = SECTIONS.flat();
/**
 * Two entries wait for the keepalive, so it is short. The handshake timeouts are not: the clients
 * share the broker's event loop, and their handshakes would time out whenever that loop is busy.
 */
const SETTINGS = [
  "connection.keepalive.interval.ms=500",
  "connection.keepalive.timeout.ms=3000",
  "wal.file.bytes=1048576",
  "log.level=silent",
];

let directory = "";
let broker: Broker;
let client: Stratalog;
let healthy: AcknowledgedLoad;
let target: Target;
/** What the process held after the last full collection of garbage. */
let lastHeldMiB = 0;
const faults: unknown[] = [];

beforeAll(async () => {
  usePoolOfBroker();
  directory = await mkdtemp(join(tmpdir(), "stratalog-catalogue-"));
  const ports = ["client", "peer", "http"].map((port) => `listeners.${port}.port=0`);
  const flags = ["node.id=1", `data.dir=${join(directory, "data")}`, ...ports, ...SETTINGS];
  const config = loadBrokerConfig({ flags });
  const onFatal = (reason: string): void => void faults.push(reason);
  broker = await startBroker(nodeEnvironment(config, { logger: silentLogger, onFatal }), config);
  await broker.ready;
  client = connect({
    brokers: [`127.0.0.1:${broker.ports.client}`],
    requestTimeoutMs: DEADLINES.requestMs,
  });
  const admin = client.admin();
  await admin.createTopic({ name: "healthy", partitions: 1 });
  healthy = new AcknowledgedLoad(client, "healthy", {
    recordsPerSecond: 40,
    tickMs: 25,
    inFlightMax: 1,
    // A list of acknowledgements would count as memory that an entry holds.
    onAcknowledged: () => {},
  });
  await admin.createTopic({ name: "catalogue", partitions: 2 });
  await admin.createTopic({ name: "cata_logue", partitions: 1 });
  // Answers once both partitions have a leader.
  await admin.listOffsets({ topic: "catalogue", at: "latest" });
  const { clusterId } = await admin.describeCluster();
  target = new Target(broker.ports, clusterId ?? "");
  // The first calls fill caches that are not the attacks' doing.
  for (const entry of [NAMES[0], BATCHES[3], PROTOBUF[0], PEERS[5]]) await entry?.attack(target);
  target.release();
  await healthy.more(1);
  lastHeldMiB = heldMiB();
});

afterAll(async () => {
  await healthy.stop();
  await client.close();
  await broker.stop();
  await rm(directory, { recursive: true, force: true });
});

describe("the catalogue of bad input", () => {
  it("has enough entries, each with a name of its own", () => {
    expect(ENTRIES.length).toBeGreaterThanOrEqual(40);
    expect(new Set(ENTRIES.map(({ id }) => id)).size).toBe(ENTRIES.length);
  });

  it.each(ENTRIES)("$id: $what", async ({ attack, expect: expected }) => {
    const peakBeforeMiB = peakMiB();
    const outcome = await attack(target);
    // A full collection is what costs most here, and most entries leave too little to need one.
    const isSmall = heldAtMostMiB() - lastHeldMiB < EXTRA_MIB_MAX / 4;
    const extra = isSmall ? 0 : await extraMiB(lastHeldMiB, EXTRA_MIB_MAX);
    lastHeldMiB += extra;
    const passing = peakMiB() - peakBeforeMiB;
    target.release();
    expect([outcome, isExpected(outcome, expected)]).toEqual([outcome, true]);
    expect(extra).toBeLessThan(EXTRA_MIB_MAX);
    expect(passing).toBeLessThan(PASSING_MIB_MAX);
    await healthy.more(1);
    expect(faults).toEqual([]);
    healthy.throwIfFailed();
  });

  it("changed nothing", async () => {
    await healthy.stop();
    const admin = client.admin();
    const topics = (await admin.listTopics()).map(({ name }) => name);
    expect(topics.toSorted()).toEqual(["cata_logue", "catalogue", "healthy"]);
    const values: (string | null)[] = [];
    for await (const record of client.replay({ topic: "healthy" })) {
      values.push(record.text());
    }
    expect(values).toHaveLength(healthy.acknowledgedCount);
    for await (const _ of client.replay({ topic: "catalogue" })) {
      expect.fail("a record that nobody should have been able to write");
    }
  });
});
