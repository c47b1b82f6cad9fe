import { silentLogger } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { BatchBuilder } from "@stratalog/record-batch";
import { expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { crash } from "../kit/faults/broker-faults.ts";
import { releasedProgram } from "../kit/repository/releases.ts";
import { STRATA } from "../kit/strata/strata-program.ts";

const OLD = releasedProgram("0.4.0", "shared batches during an upgrade from 0.4.0") ?? "";
const KEYS = Array.from({ length: 24 }, (_, at) => `key-${at}`);
const UNSUPPORTED = { code: "UNSUPPORTED_VERSION" };
const key = Buffer.from("raw");

/** Writers that each append to their key, and use a stale revision every fourth time. */
function writersOf(log: Stratalog) {
  const stream = log.stream({ topic: "counts" });
  const histories = new Map(KEYS.map((name) => [name, []]));
  const write = async (name: string, turn: number) => {
    const revisions = histories.get(name);
    if (turn % 4 === 0 && revisions.length > 1) {
      await expect(stream.append(name, [1], { expected: revisions.at(-2) })).rejects.toMatchObject({
        code: "WRONG_EXPECTED_REVISION",
        outcomeUnknown: false,
        details: { actualRevision: Number(revisions.at(-1)) },
      });
    } else
      revisions.push(
        (await stream.append(name, [1], { expected: revisions.at(-1) ?? "none" })).revision,
      );
  };
  /** Resolves with the average number of appends in a batch. */
  return async (work: () => Promise<unknown>): Promise<number> => {
    const before = log.metrics();
    const progress = { isOver: false };
    const writing = KEYS.map(async (name, at) => {
      for (let turn = 0; turn < 8 || !progress.isOver; turn++) await write(name, at + turn);
      const { records } = await stream.read(name);
      expect(records.map(({ offset }) => offset)).toEqual(histories.get(name));
    });
    await Promise.all([work().finally(() => (progress.isOver = true)), ...writing]);
    const { recordsStored, batchesStored } = log.metrics();
    return (recordsStored - before.recordsStored) / (batchesStored - before.batchesStored);
  };
}

/** Sends a batch whose listed condition does not hold to each broker, and resolves with the codes. */
function sendListToAll(log: Stratalog): Promise<string[]> {
  const builder = new BatchBuilder();
  builder.append({ key, value: key, timestampMs: 1 });
  const conditions = [{ key, expected: { some: true } }];
  const append = {
    topic: "bank",
    batch: builder.build(),
    expectedRevision: { listed: true },
    conditions,
  };
  const send = async (brokerId: number) => {
    const connection = await log.connection({ brokerId });
    return await new Promise<string>((resolve, onEnd) => {
      const onMessage = ({ results }) => resolve(results[0].error?.code ?? "stored");
      const stream = connection.open("ProduceService", "produceStream", { onMessage, onEnd });
      stream.write({ appends: [append] });
      stream.end();
    });
  };
  return Promise.all([1, 2, 3].map(send));
}

it.skipIf(OLD === "")(
  "appends share batches from level 5 on, and no condition is dropped before",
  async () => {
    await using cluster = await ProcessCluster.create({ brokers: 3 });
    for (const broker of cluster.brokers) broker.program = OLD;
    await cluster.startAll();
    await using log = connect({
      brokers: cluster.addresses,
      logger: silentLogger,
      requestTimeoutMs: 120_000,
    });
    const admin = log.admin();
    await admin.createTopic({ name: "counts", partitions: 3, keyIndex: true });
    await admin.createTopic({ name: "bank", partitions: 1, keyIndex: true });
    const during = writersOf(log);
    const bank = log.stream({ topic: "bank" });
    const transfer = () =>
      log.updateStreams((tx) => {
        for (const name of ["ann", "bob"]) tx.append(bank, name, [1], { expected: "none" });
      });
    const expectRefusals = async () => {
      await expect(transfer()).rejects.toMatchObject(UNSUPPORTED);
      expect(await sendListToAll(log)).not.toContain("stored");
      for (const brokerId of [1, 2, 3]) {
        const request = { topic: "bank", streams: [{ key, events: [{}] }] };
        const connection = await log.connection({ brokerId });
        const call = connection.call("StreamService", "appendMany", request, { timeoutMs: 60_000 });
        await expect(call).rejects.toMatchObject(UNSUPPORTED);
      }
    };
    const upgrade = (id: number) => {
      cluster.broker(id).program = STRATA;
      return crash(cluster.broker(id));
    };

    expect(await during(expectRefusals)).toBe(1);
    expect(await during(() => upgrade(1).then(() => upgrade(2)))).toBe(1);
    expect(await during(expectRefusals)).toBe(1);
    await during(() => upgrade(3).then(() => admin.changeUpgrade("finish")));
    // The kills also make the client refresh its metadata, which it otherwise does once a minute.
    await during(() => crash(...cluster.brokers));
    expect(await during(() => crash(cluster.broker(1)))).toBeGreaterThan(1);
    expect((await transfer()).written.map(({ offset }) => offset)).toEqual([0n, 1n]);
  },
);
