// Calls that name another broker, and plain calls that reach the wrong one, without any SDK.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { runsOn } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { MESSAGE_PREFIX_BYTES, serviceDefinition, writeMessage } from "@stratalog/protocol";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { createAt, metricOf, relayedBytes } from "../../kit/clusters/hidden-cluster.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { start } from "../../kit/faults/broker-faults.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { endOf, RawConnection } from "../../kit/clusters/raw-connection.ts";

const MIB = 1024 * 1024;
const UNAVAILABLE = 14;
const AT_2 = { "stratalog-broker": 2 };

let cluster: ProcessCluster;
let log: Stratalog;
let externalPorts: number[];

beforeAll(async () => {
  const settings = { "connection.stalled.timeout.ms": 8_000, "max.connections.per.ip": 40 };
  cluster = await ProcessCluster.create({ brokers: 3, settings });
  externalPorts = await freePorts(2);
  Object.assign(cluster.broker(1).plan.settings, { "listeners.external.port": externalPorts[0] });
  Object.assign(cluster.broker(2).plan.settings, {
    "listeners.external.port": externalPorts[1],
    "listeners.external.relay": "false",
  });
  await cluster.startAll();
  // This client must not probe through an entry, because the tests count the relayed bytes.
  log = connect({ brokers: cluster.addresses, route: "direct" });
  await createAt(log, "orders", 2);
  await log.producer().send({ topic: "orders", value: "first" });
});
afterAll(async () => {
  await log.close();
  await cluster[Symbol.asyncDispose]();
});

function toEntry(options = {}): RawConnection {
  return new RawConnection(cluster.broker(1).plan.clientPort, options);
}

function consume(connection: RawConnection, topic: string) {
  const subscribe = { partitions: [{ subscription: 1, topic, offset: 0 }] };
  const credits = Array.from({ length: 8 }, () => ({ credit: { bytes: 64 * MIB } }));
  return connection.open(
    "FetchService",
    "Consume",
    [{ open: {} }, { subscribe }, ...credits],
    AT_2,
  );
}

async function restartTarget(): Promise<void> {
  await start(cluster.broker(2));
  const connection = toEntry();
  await eventually("broker 2 is reached again", async () => (await connection.reach(2)) === 2);
}

describe("a call that names a broker", () => {
  it("is answered by that broker, and counted at the entry", async () => {
    const [connection, before] = [toEntry(), await relayedBytes(cluster.broker(1))];
    expect(await connection.reach(1)).toBe(1);
    expect(await relayedBytes(cluster.broker(1))).toBe(before);
    const targets = [2, 3, 2, 3];
    expect(await Promise.all(targets.map((id) => connection.reach(id)))).toEqual(targets);
    expect(await relayedBytes(cluster.broker(1))).toBeGreaterThan(before);
    expect(await relayedBytes(cluster.broker(2))).toBe(0);
  });

  it.each(["9", "0", "02", "2, 3", "127.0.0.1:1", ""])("cannot name %j", async (name) => {
    expect(await toEntry().reach(name)).toMatch(/the cluster has no such broker$/);
  });

  it.each([
    ["Fetch", [{ topic: "orders", offset: 99 }], "OFFSET_OUT_OF_RANGE"],
    ["Consume", [{ open: {} }, { open: {} }], "INVALID_REQUEST"],
  ])("can be refused more often than streams may be reset: %s", async (method, requests, code) => {
    const connection = toEntry();
    const refusal = async () => {
      const stream = connection.open("FetchService", method, requests, AT_2);
      const { error } = await endOf(method === "Fetch" ? stream.end() : stream);
      stream.end();
      return error?.code;
    };
    // Node closes a connection after a burst of 1,000 resets.
    for (let round = 0; round < 30; round++) {
      const codes = await Promise.all(Array.from({ length: 50 }, refusal));
      expect(new Set(codes)).toEqual(new Set([code]));
    }
  });

  it("is not relayed for another cluster", async () => {
    const headers = { "stratalog-cluster": "other" };
    expect(await toEntry().reach(2, headers)).toMatch(/the call is for cluster other/);
  });

  it("needs the listener of the same name, with relaying on at both ends", async () => {
    const [first, second] = externalPorts.map((port) => new RawConnection(port));
    expect(await first!.reach(3)).toBe("cannot relay to broker 3: it has no listener external");
    const isOff = "listeners.external.relay is false on broker 2";
    expect(await first!.reach(2)).toBe(`cannot relay to broker 2: ${isOff}`);
    expect(await second!.reach(1)).toBe(`cannot relay to broker 1: ${isOff}`);
    const { response } = await second!.call("MetadataService", "GetMetadata", {});
    expect(response).toMatchObject({ relays: false, relayObstacle: isOff });
  });

  it.runIf(runsOn("Linux", "127.0.0.2"))(
    "counts towards the target's limit for the client's address, not the entry's",
    async () => {
      const from = { localAddress: "127.0.0.7" };
      const direct = Array.from({ length: 40 }, () => {
        return new RawConnection(cluster.broker(2).plan.clientPort, from);
      });
      await Promise.all(direct.map((connection) => connection.reach(2)));
      expect(await toEntry(from).reach(2)).toMatch(/the limit of max.connections.per.ip/);
      expect(await toEntry().reach(2)).toBe(2);
    },
  );

  it("closes its connection at the target when the client's closes", async () => {
    const countOf = () => metricOf(cluster.broker(3), "stratalog_client_connections");
    const connections = Array.from({ length: 30 }, () => toEntry());
    await Promise.all(connections.map((connection) => connection.reach(3)));
    const count = await countOf();
    for (const { session } of connections) session.destroy();
    await eventually("the lanes are closed", async () => (await countOf()) <= count - 30);
  });
});

describe("a plain unary call", () => {
  const request = { topic: "orders", partition: 0, offset: 0 };

  it("is repeated at the leader, whose errors come back too", async () => {
    const fetched = await toEntry().call("FetchService", "Fetch", request);
    expect(fetched.servedBy).toBe("2");
    expect(String(fetched.response.records[0].value)).toBe("first");
    const beyond = await toEntry().call("FetchService", "Fetch", { ...request, offset: 99 });
    expect(beyond.error?.code).toBe("OFFSET_OUT_OF_RANGE");
  });

  it("may state its length, and have fields that the broker does not know", async () => {
    const { requestSerialize } = serviceDefinition("FetchService")["Fetch"]!;
    const field2047 = Buffer.from([0xf8, 0x7f, 1]);
    const request = Buffer.concat([requestSerialize({ topic: "orders", offset: 0 }), field2047]);
    const headers = { "content-length": MESSAGE_PREFIX_BYTES + request.length };
    const stream = toEntry().open("FetchService", "Fetch", [], headers);
    writeMessage(stream, [request]);
    expect(await endOf(stream.end())).toMatchObject({ status: 0, servedBy: "2" });
  });

  it("keeps its hint when it names a broker, or where the leader takes no relayed calls", async () => {
    const answers = await Promise.all([
      toEntry().call("FetchService", "Fetch", request, { "stratalog-broker": 3 }),
      new RawConnection(externalPorts[0]!).call("FetchService", "Fetch", request),
    ]);
    const hint = { error: { code: "NOT_LEADER", leader: { brokerId: 2 } } };
    expect(answers).toMatchObject([hint, hint]);
  });

  it("may have had an effect when its entry stops", async () => {
    const connection = toEntry();
    const fetch = (more: object) =>
      connection.call("FetchService", "Fetch", { topic: "orders", ...more });
    const answer = fetch({ offset: 1, maxWaitMs: 25_000 });
    // Calls are relayed in their order, so the first one has arrived after this.
    await fetch({ offset: 0 });
    await cluster.broker(1).stop();
    expect((await answer).error?.message).toMatch(/may have taken effect/);
    await start(cluster.broker(1));
    const again = toEntry();
    await eventually("broker 1 relays again", async () => (await again.reach(2)) === 2);
  });
});

describe("a relayed stream", () => {
  it("holds little of the entry's memory while its reader stalls, and is ended", async () => {
    await createAt(log, "large", 2);
    await using producer = log.producer();
    const value = Buffer.alloc(MIB / 2);
    for (let count = 0; count < 200; count++) await producer.send({ topic: "large", value });
    const entry = cluster.broker(1);
    const before = await relayedBytes(entry);
    const stream = consume(toEntry(), "large");
    const held = () => metricOf(entry, "stratalog_client_calls_bytes");
    await eventually("the entry holds the response back", async () => (await held()) > MIB);
    expect(await held()).toBeLessThan(3 * MIB);
    await eventually("the stream is ended", () => stream.closed);
    expect((await relayedBytes(entry)) - before).toBeLessThan(3 * MIB);
    await eventually("the memory is released", async () => (await held()) === 0);
  });

  it("ends with the target's own error and a GOAWAY when the target stops", async () => {
    const connection = toEntry();
    const stream = consume(connection, "orders");
    const [ending, goaway] = [endOf(stream), once(connection.session, "goaway")];
    await once(stream, "data");
    await cluster.broker(2).stop();
    expect((await ending).error?.message).toMatch(/the broker is stopping/);
    await goaway;
    await restartTarget();
  });

  it("keeps a complete response for a slow reader when the target stops", async () => {
    await createAt(log, "wide", 2);
    await log.producer().send({ topic: "wide", value: randomBytes(0.75 * MIB) });
    const request = { topic: "wide", offset: 0 };
    const stream = toEntry().open("FetchService", "Fetch", [request], AT_2).end();
    await once(stream, "response");
    await cluster.broker(2).stop();
    const { status, body } = await endOf(stream);
    await restartTarget();
    expect(status).toBe(0);
    expect(body.length).toBeGreaterThan(0.75 * MIB);
  });

  it.each(["SIGKILL", "SIGSTOP"] as const)("looks broken after the target's %s", async (signal) => {
    const connection = toEntry();
    const stream = consume(connection, "orders");
    const ending = endOf(stream);
    await once(stream, "data");
    cluster.broker(2).signal(signal);
    expect(await ending).toMatchObject({ status: UNAVAILABLE, error: undefined });
    // A killed process closes its sockets one by one, so the entry may still try to dial it.
    const reason = signal === "SIGSTOP" ? "it is down" : "";
    expect(await toEntry().reach(2)).toMatch(`cannot relay to broker 2: ${reason}`);
    await cluster.broker(2).kill();
    await restartTarget();
  });

  it("is ended by the target, after its started work, when the entry stops", async () => {
    const stream = consume(toEntry(), "orders");
    const ending = endOf(stream);
    await once(stream, "data");
    await cluster.broker(1).stop();
    expect((await ending).error?.message).toMatch(/is being closed by its entry/);
  });
});
