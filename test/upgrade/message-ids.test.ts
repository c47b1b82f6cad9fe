// Message ids from both SDKs, on one real broker that goes from the last release to this build.
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { LAST_RELEASE, releasedClient, releasedProgram } from "../kit/repository/releases.ts";
import { STRATA } from "../kit/strata/strata-program.ts";

const OLD = releasedProgram(LAST_RELEASE.version, "message ids during an upgrade") ?? "";

describe.skipIf(OLD === "")("message ids", () => {
  let cluster: ProcessCluster;
  const clients: Record<string, Stratalog> = {};

  async function restart(program: string, how: "stop" | "kill"): Promise<void> {
    await cluster.broker(1)[how]();
    cluster.broker(1).program = program;
    await cluster.broker(1).start();
  }

  const outcomeOf = (call: Promise<{ duplicate?: boolean }>) =>
    call.then(
      ({ duplicate }) => (duplicate ? "duplicate" : "stored"),
      ({ code }) => code,
    );

  /** Sends records such as "ann:1" in one batch, in which an empty key stands for none. */
  async function send(log: Stratalog, records: string) {
    await using producer = log.producer({ lingerMs: 20, compression: "gzip" });
    const sends = records.split(" ").map((record) => {
      const [key, id] = record.split(":");
      return outcomeOf(producer.send({ topic: "usage", key: key || null, id, value: record }));
    });
    return await Promise.all(sends);
  }

  async function append(log: Stratalog, records: string, options = {}) {
    await using stream = log.stream({ topic: "bank" });
    const appends = records.split(" ").map((record) => {
      const [key, id] = record.split(":");
      return outcomeOf(stream.append(key, [1], { id, ...options }));
    });
    return await Promise.all(appends);
  }

  /** Without events for the payer, the id is stored with the payee's event. */
  async function pay(log: Stratalog, id: string, events: number[]) {
    await using stream = log.stream({ topic: "bank", initial: () => 0, fold: (a, b) => a + b });
    const paying = log.updateStreams(async (tx) => {
      await tx.update(stream, "payer", { id, decide: () => events });
      tx.append(stream, "payee", [5]);
    });
    return await outcomeOf(paying);
  }

  async function expectRepeatsCaught(): Promise<void> {
    for (const log of Object.values(clients)) {
      expect(await send(log, "ann:1 :2")).toEqual(["duplicate", "duplicate"]);
      expect(await append(log, "ann:1")).toEqual(["duplicate"]);
      expect(await pay(log, "old", [1])).toBe("duplicate");
    }
  }

  beforeAll(async () => {
    cluster = await ProcessCluster.create({ brokers: 1 });
    cluster.broker(1).program = OLD;
    await cluster.startAll();
    clients.new = connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
    const log = (clients.old = releasedClient(OLD, cluster.addresses));
    await log.admin().createTopic({ name: "usage", deduplication: true });
    await log.admin().createTopic({ name: "bank", keyIndex: true, deduplication: true });
    await send(log, "ann:1 :2");
    await append(log, "ann:1");
    await pay(log, "old", []);
  });

  afterAll(async () => {
    for (const log of Object.values(clients)) await log.close();
    await cluster[Symbol.asyncDispose]();
  });

  it("catch their repeats before and after the broker's upgrade", async () => {
    await expectRepeatsCaught();
    await restart(STRATA, "kill");
    await expectRepeatsCaught();
  });

  it.each(["new", "old"])("count under their key, for the %s SDK", async (name) => {
    const log = clients[name];
    const [a, b, c, d] = ["a", "b", "c", "d"].map((key) => `${name}-${key}`);
    expect(await send(log, `${a}:1 ${b}:1 ${a}:2`)).toEqual(["stored", "stored", "stored"]);
    // A duplicate makes the broker refuse the batch, and the SDK decides what to send again.
    const again = await send(log, `${a}:1 ${c}:1 ${d}:1 ${d}:1`);
    expect(again).toEqual(["duplicate", "stored", "stored", "duplicate"]);
    expect(await append(log, `${a}:1 ${b}:2`, { expected: "none" })).toEqual(["stored", "stored"]);
    const crossed = await append(log, `${a}:2 ${b}:1 ann:1`, { expected: "some" });
    expect(crossed).toEqual(["stored", "stored", "duplicate"]);
    expect([await pay(log, a, []), await pay(log, a, [1])]).toEqual(["stored", "duplicate"]);
  });

  it.each(["stop", "kill"] as const)("of both releases are known after a %s", async (how) => {
    await restart(STRATA, how);
    await expectRepeatsCaught();
    const outcomes = await send(clients.new, `new-d:1 old-d:1 ${how}:1`);
    expect(outcomes).toEqual(["duplicate", "duplicate", "stored"]);
  });
});
