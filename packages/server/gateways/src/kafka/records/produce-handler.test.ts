import { encodeUtf8 } from "@stratalog/base";
import { KAFKA_ERRORS, produceApi } from "@stratalog/kafka-protocol";
import { PARTITION_CONFIG_DEFAULTS } from "@stratalog/partition/testing";
import {
  BatchBuilder,
  type Compression,
  compressBatch,
  maxTimestampOf,
  patchMaxTimestamp,
  STORED_RECORDS_MAX,
  validateBatch,
  writeInt32,
} from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import { type RunningKafkaPort, startKafkaPort } from "../../testing/running-kafka-port.ts";

const { NONE, INVALID_RECORD, INVALID_TIMESTAMP } = KAFKA_ERRORS;
const DAY_MS = 86_400_000;
const CODECS = ["none", "gzip"] as const;

type TestRecord = readonly [key: string | null, timestampMs: number];

function batchOf(records: readonly TestRecord[], codec: Compression = "none"): Promise<Uint8Array> {
  const builder = new BatchBuilder();
  const value = new Uint8Array(records.length > 100 ? 0 : 100);
  for (const [key, timestampMs] of records) {
    builder.append({ key: key === null ? null : encodeUtf8(key), value, timestampMs });
  }
  return compressBatch(builder.build(), codec);
}

async function produce(port: RunningKafkaPort, records: Uint8Array) {
  const topicData = [{ name: "orders", partitionData: [{ index: 0, records }] }];
  const request = { acks: -1, timeoutMs: 5_000, topicData };
  const { responses } = await (await port.connect()).call(produceApi, 9, request);
  const answer = responses[0]?.partitionResponses[0];
  return { ...answer, named: answer?.recordErrors.map(({ batchIndex }) => batchIndex) };
}

async function portWith(set: Readonly<Record<string, string>>): Promise<RunningKafkaPort> {
  const port = await startKafkaPort();
  await port.cluster.submit({ type: "alter-topic-config", name: "orders", set, reset: [] });
  return port;
}

describe("Produce", () => {
  it.each(CODECS)("names every record without a key, in %s", async (codec) => {
    await using port = await portWith({ "cleanup.policy": "compact" });
    const records = ["a", null, "b", null, null].map((key): TestRecord => [key, 1]);
    const answer = await produce(port, await batchOf(records, codec));
    expect(answer).toMatchObject({ errorCode: INVALID_RECORD, named: [1, 3, 4] });
  });

  it.each(CODECS)("names every record whose time is out of bounds, in %s", async (codec) => {
    await using port = await portWith({ "message.timestamp.difference.max.ms": `${DAY_MS}` });
    const nowMs = Date.now();
    const send = async (...times: readonly number[]) => {
      return await produce(
        port,
        await batchOf(
          times.map((ms) => [null, ms]),
          codec,
        ),
      );
    };
    const refused = await send(nowMs, nowMs - 2 * DAY_MS, -1, nowMs + 2 * DAY_MS);
    expect(refused).toMatchObject({ errorCode: INVALID_TIMESTAMP, named: [1, 3] });
    expect(await send(nowMs, -1)).toMatchObject({ errorCode: NONE, baseOffset: 0 });
  });

  it("tells the broker's time only for a topic that has it", async () => {
    await using port = await startKafkaPort();
    const { replica, time } = port.cluster.harness("orders", 0);
    const told = async () => (await produce(port, await batchOf([["a", 1]]))).logAppendTimeMs;
    expect(await told()).toBe(-1);
    replica.updateConfig({ ...PARTITION_CONFIG_DEFAULTS, hasLogAppendTime: true });
    expect(await told()).toBe(time.wallMs());
  });

  it.each([
    ["none", -1],
    ["gzip", -1],
    ["zstd", 0],
  ] as const)("takes the newest time from the records in %s with %i", async (codec, headerMs) => {
    await using port = await startKafkaPort();
    const batch = await batchOf(
      [5, 9, 7].map((ms) => [null, ms]),
      codec,
    );
    patchMaxTimestamp(batch, headerMs);
    const damaged = batch.with(22, (batch[22] ?? 0) ^ 0x40);
    expect((await produce(port, damaged)).errorCode).toBe(KAFKA_ERRORS.CORRUPT_MESSAGE);
    expect((await produce(port, batch)).errorCode).toBe(NONE);
    const { replica } = port.cluster.harness("orders", 0);
    const [stored = new Uint8Array()] = (await replica.read({ offset: 0, maxBytes: 1 })).batches;
    expect(validateBatch(stored, { maxBytes: 1_000 }).ok).toBe(true);
    expect(maxTimestampOf(stored, 0)).toBe(9);
  });

  it("refuses a transactional batch in a request without a transactional id", async () => {
    await using port = await startKafkaPort();
    const producer = { producerId: 5, producerEpoch: 0, baseSequence: 0 };
    const builder = new BatchBuilder({ ...producer, isTransactional: true });
    builder.append({ key: null, value: null, timestampMs: 1 });
    expect(await produce(port, builder.build())).toMatchObject({
      errorCode: KAFKA_ERRORS.INVALID_RECORD,
      errorMessage: expect.stringContaining("the producer id of a transactional id"),
    });
    expect(port.cluster.harness("orders", 0).replica.logEndOffset).toBe(0);
  });

  it("takes as many small records as fit into a batch", async () => {
    await using port = await startKafkaPort();
    const records = Array.from({ length: 60_000 }, (): TestRecord => [null, 1]);
    expect((await produce(port, await batchOf(records))).errorCode).toBe(NONE);
  });

  it("asks for a split only of a batch that has too many bytes", async () => {
    await using port = await startKafkaPort();
    const batch = await batchOf([["a", 1]], "gzip");
    const [lastOffsetDeltaPosition, recordCountPosition] = [23, 57];
    writeInt32(batch, lastOffsetDeltaPosition, STORED_RECORDS_MAX);
    writeInt32(batch, recordCountPosition, STORED_RECORDS_MAX + 1);
    patchMaxTimestamp(batch, 1);
    expect(await produce(port, batch)).toMatchObject({
      errorCode: KAFKA_ERRORS.RECORD_LIST_TOO_LARGE,
      errorMessage: expect.stringContaining("at most 1000000") as string,
    });
    const { replica } = port.cluster.harness("orders", 0);
    replica.updateConfig({ ...PARTITION_CONFIG_DEFAULTS, maxMessageBytes: 70 });
    expect((await produce(port, batch)).errorCode).toBe(KAFKA_ERRORS.MESSAGE_TOO_LARGE);
  });
});
