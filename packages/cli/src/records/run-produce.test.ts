import { gzipSync } from "node:zlib";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { partitionOfKey } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";
import type { CliContext } from "../shared/cli-context.ts";
import { LineSet } from "../shared/line-set.ts";
import type { ProduceCommandOptions } from "./produce-options.ts";
import { runProduce } from "./run-produce.ts";

const context: CliContext = {
  output: { line: () => {}, fields: () => {}, note: () => {}, progress: () => {} },
  signal: new AbortController().signal,
  force: new AbortController().signal,
  outliveTerminal: () => {},
  setExitCode: () => {},
};

/** Without a timeout of its own, a client gives up after five seconds without a first answer. */
const FLAGS = { compression: "none", requestTimeout: DEADLINES.requestMs } as const;

it("names the lines that are left after a failure, and a second run sends them", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect({ requestTimeoutMs: DEADLINES.requestMs });
  await log.admin().createTopic({ name: "orders", partitions: 1 });
  const folder = await mkdtemp(join(tmpdir(), "strata-produce-"));
  const file = join(folder, "orders.txt");
  const options = { brokers: cluster.addresses.join(","), file, ...FLAGS };
  try {
    await writeFile(file, `one\ntwo\n${"x".repeat(2 << 20)}\nfour\n`);
    await expect(runProduce("orders", options, context)).rejects.toThrow(
      /^line 3 of the input: .*; 3 records stored; --lines 3,5- sends the rest$/,
    );
    await writeFile(file, "one\ntwo\nthree\nfour\n");
    const lines = LineSet.parse("3,5-") ?? LineSet.all;
    expect(await runProduce("orders", { ...options, lines }, context)).toBe(0);
  } finally {
    await rm(folder, { recursive: true });
  }
  const stored: (string | null)[] = [];
  for await (const record of log.replay({ topic: "orders" })) stored.push(record.text());
  expect(stored).toEqual(["one", "two", "four", "three"]);
});

/** A cluster with the topic "orders", and a way to send it a file. */
async function shop(partitions: number) {
  const cluster = await startTestCluster();
  const log = cluster.connect({ requestTimeoutMs: DEADLINES.requestMs });
  const folder = await mkdtemp(join(tmpdir(), "strata-produce-"));
  onTestFinished(async () => {
    await log.close();
    await cluster[Symbol.asyncDispose]();
    await rm(folder, { recursive: true });
  });
  await log.admin().createTopic({ name: "orders", partitions });
  const produce = async (content: string | Uint8Array, flags: Partial<ProduceCommandOptions>) => {
    const [file, notes] = [join(folder, "input"), [] as string[]];
    await writeFile(file, content);
    const output = { ...context.output, note: (text: string) => void notes.push(text) };
    const options = { brokers: cluster.addresses.join(","), file, ...FLAGS };
    await runProduce("orders", { ...options, ...flags }, { ...context, output });
    return notes.filter((note) => note.startsWith("strata: "));
  };
  const stored = async () => {
    const found: string[] = [];
    for await (const each of log.replay({ topic: "orders" }))
      found.push(`${each.keyText()}@${each.partition}`);
    return found.toSorted();
  };
  return { log, produce, stored };
}

it("keeps the partitions of copies, unless the file or their topic shows another number", async () => {
  const { log, produce, stored } = await shop(3);
  await log.admin().createTopic({ name: "small", partitions: 2 });
  const lines = (key: string, topic: string, partitions: readonly number[]): string =>
    partitions.map((partition) => JSON.stringify({ topic, partition, key, value: "" })).join("\n");
  expect(await produce(lines("a", "gone", [0, 1, 2]), { json: true })).toEqual([]);
  expect(await produce(lines("b", "gone", [0, 1, 5]), { json: true })).toEqual([
    expect.stringContaining("the input goes up to partition 5, so records move"),
  ]);
  expect(await produce(lines("c", "small", [0, 1]), { json: true })).toEqual([
    expect.stringContaining("small has 2, so records move"),
  ]);
  const [b, c] = ["b", "c"].map((key) => `${key}@${partitionOfKey(Buffer.from(key), 3)}`);
  expect(await stored()).toEqual(["a@0", "a@1", "a@2", b, b, b, c, c]);
});

it("goes on after a bad row of CSV by the lines in which rows begin", async () => {
  const { produce, stored } = await shop(1);
  const flags = { csv: true, keyField: "id" };
  await expect(produce('id,note\r\na,"x\r\ny"\r\nb\r\nc,z', flags)).rejects.toThrow(
    /^line 4 of the input has 1 cell .*; 1 record stored; --lines 4- sends the rest/,
  );
  await produce('id,note\r\na,"x\r\ny"\r\nb,\r\nc,z', { ...flags, lines: LineSet.parse("4-")! });
  expect(await stored()).toEqual(["a@0", "b@0", "c@0"]);
});

it("stores nothing of a file that is not lines of text, unless it is told to keep the bytes", async () => {
  const { produce, stored } = await shop(1);
  const wide = Buffer.from('{"id":"a"}\n', "utf16le");
  for (const flags of [{}, { csv: true }, { keyField: "id" }, { json: true }]) {
    for (const saved of [gzipSync("id,name\n1,Ann\n"), wide, Buffer.from(wide).swap16()]) {
      await expect(produce(saved, flags)).rejects.toThrow(/has zero bytes.*--encoding utf-16le/);
    }
    await expect(produce('{\r\n  "id": "a"\r\n}\r\n', flags)).rejects.toThrow("jq -c");
  }
  expect(await stored()).toEqual([]);
  await produce(wide, { keyField: "id", encoding: "utf-16le" });
  await produce('\0\0\0\0\u0007{"id":"b"}', { keyField: "id" });
  await produce("c=\0", { keySeparator: "=", encoding: "binary" });
  expect(await stored()).toEqual(["a@0", "b@0", "c@0"]);
});

it.each([
  ["JSON lines", {}, (times) => times.map((at) => JSON.stringify({ at })).join("\n\n")],
  ["CSV", { csv: true }, (times) => `id,at\n${times.map((at) => `7,${at}`).join("\n")}`],
])(
  "takes the timestamps of %s from a field, and stops at an ambiguous one",
  async (_, flags, textOf) => {
    const { log, produce } = await shop(1);
    const nineMs = Date.UTC(2024, 0, 31, 9);
    const times = ["2024-01-31T10:00+01:00", nineMs + 1, "2024-01-31 11:00", nineMs + 2];
    await expect(produce(textOf(times), { ...flags, timestampField: "at" })).rejects.toThrow(
      /has "2024-01-31 11:00" in "at", which has no time zone; .*2 records stored; --lines/,
    );
    const stored = await Array.fromAsync(log.replay({ topic: "orders" }), (each) => each.timestamp);
    expect(stored).toEqual([nineMs, nineMs + 1]);
  },
);
