// Replays of blocks from brokers that speak real gRPC on loopback.
import { blockCodec, crcOfBlocks, patchBaseOffset } from "@stratalog/record-batch";
import { afterEach, beforeEach, expect, test } from "vitest";
import { connect } from "../api/connect.ts";
import type { Stratalog } from "../api/stratalog.ts";
import { FakeCluster, useSteppedTime } from "../testing/index.ts";

const VALUES = Array.from({ length: 6 }, (_, index) => `${index}`.repeat(2_000));
let cluster: FakeCluster;
let log: Stratalog;
/** The form of each batch that the broker has pushed. */
let sent: ("block" | "plain")[];

beforeEach(useSteppedTime);

beforeEach(async () => {
  cluster = await FakeCluster.start(2);
  cluster.createTopic("orders", 1);
  log = connect({ brokers: cluster.addresses });
  const producer = log.producer({ compression: "none" });
  for (const value of VALUES) await producer.send({ topic: "orders", value });
  sent = [];
  sendBlocks((batch) => blockCodec.compress(batch));
});

afterEach(async () => {
  await log.close();
  await cluster.stop();
});

function sendBlocks(compress: (batch: Uint8Array) => Uint8Array): void {
  cluster.blockOf = (batch, readsBlocks) => {
    sent.push(readsBlocks ? "block" : "plain");
    return readsBlocks ? compress(batch) : undefined;
  };
}

async function replay(options = {}): Promise<string[]> {
  const values: string[] = [];
  for await (const record of log.replay({ topic: "orders", ...options }))
    values.push(record.text());
  return values;
}

test("a replay gets the records in blocks", async () => {
  expect(await replay()).toEqual(VALUES);
  expect(sent).toEqual(VALUES.map(() => "block"));
});

test("credit returns for the plain size of blocks", async () => {
  const producer = log.producer({ compression: "none" });
  const large = "x".repeat(60_000);
  for (let count = 0; count < 12; count++) await producer.send({ topic: "orders", value: large });
  expect(await replay({ bufferBytes: 256 * 1024 })).toHaveLength(VALUES.length + 12);
  expect(sent).not.toContain("plain");
});

test("credit returns for the plain size of blocks, also of those that are dropped", async () => {
  sendBlocks((batch) => blockCodec.compress(batch.subarray(1)));
  const producer = log.producer({ compression: "none" });
  const large = "x".repeat(60_000);
  for (let count = 0; count < 12; count++) await producer.send({ topic: "orders", value: large });
  expect(await replay({ bufferBytes: 256 * 1024 })).toHaveLength(VALUES.length + 12);
  expect(sent).toContain("block");
});

test("a small buffer gets no blocks", async () => {
  expect(await replay({ bufferBytes: 255 * 1024 })).toEqual(VALUES);
  expect(sent).not.toContain("block");
});

test.each([
  ["is cut short", (batch) => blockCodec.compress(batch).subarray(0, -4)],
  ["has another size", (batch) => blockCodec.compress(batch.subarray(1))],
])("the third block %s, and the rest is read without blocks", async (_name, damage) => {
  sendBlocks((batch) => (sent.length === 3 ? damage(batch) : blockCodec.compress(batch)));
  expect(await replay()).toEqual(VALUES);
  expect(sent.filter((form) => form === "plain")).toHaveLength(VALUES.length - 2);
});

test("a block with a changed offset fails its checksum, and is read again", async () => {
  cluster.blocksCrcOf = (batch) => crcOfBlocks([blockCodec.compress(batch)]);
  sendBlocks((batch) => {
    const copy = Uint8Array.from(batch);
    if (sent.length === 3) patchBaseOffset(copy, 0, 4);
    return blockCodec.compress(copy);
  });
  expect(await replay()).toEqual(VALUES);
  expect(sent.filter((form) => form === "plain")).toHaveLength(VALUES.length - 2);
});

test("blocks that were not asked for end the replay", async () => {
  cluster.blockOf = () => Uint8Array.of(1);
  await expect(replay()).rejects.toThrow("which the client did not ask for");
});
