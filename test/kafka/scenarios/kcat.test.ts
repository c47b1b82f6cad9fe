// kcat, which writes neither timestamps nor a line for each acknowledged record, and so cannot run
// the scenario of the other clients.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it } from "vitest";
import { canRun, isRequired } from "../../kit/skips.ts";
import { ClientProcess } from "./client-process.ts";
import { GroupWork, numbersOf } from "./group-work.ts";
import { faultsOf } from "./producer-load.ts";
import { inOrder } from "./records.ts";
import { StratalogServer } from "./stratalog-server.ts";

const isPossible = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "kcat",
  reason: "Debian's package kcat: STRATALOG_REQUIRE=kafka-clients",
});
const PARTITIONS = 6;
const LOAD_COUNT = 200_000;
const run = promisify(execFile);

let server: StratalogServer;

beforeAll(async () => {
  if (isPossible) server = await StratalogServer.start();
});

afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
});

async function createTopic(name: string): Promise<void> {
  await server.client.admin().createTopic({ name, partitions: PARTITIONS });
}

it.skipIf(!isPossible)(
  "writes in every codec and reads from the start and from a time",
  async () => {
    await createTopic("kcat-codecs");
    const kcat = ["kcat", "-b", server.bootstrap, "-t", "kcat-codecs"];
    const codecs = ["none", "gzip", "snappy", "lz4", "zstd"];
    for (const codec of codecs) {
      const producer = new ClientProcess([
        ...kcat,
        "-P",
        "-K",
        "=",
        "-z",
        codec,
        "-H",
        "from=shop",
      ]);
      // librdkafka compresses only what becomes shorter by it.
      producer.write(["paid", "sent"].map((word) => `${codec}=${word.repeat(100)}`));
      await producer.finish();
    }
    const stored = inOrder(await server.read("kcat-codecs"));
    expect(stored).toHaveLength(2 * codecs.length);
    expect(new Set(stored.map(({ key, value }) => `${key} ${value}`)).size).toBe(stored.length);
    expect(stored.every(({ headers }) => headers["from"] === "shop")).toBe(true);

    const middleMs = Math.max(...stored.map(({ timestamp }) => timestamp));
    const format = '{"partition":%p,"offset":%o,"key":"%k","value":"%s","timestamp":%T}\n';
    for (const [from, sinceMs] of [
      ["beginning", 0],
      [`s@${middleMs}`, middleMs],
    ] as const) {
      const read = [...kcat.slice(1), "-C", "-q", "-e", "-o", from, "-f", format];
      const { stdout } = await run("kcat", read);
      const headers = { from: "shop" };
      const records = stdout
        .trim()
        .split("\n")
        .map((line) => ({ ...JSON.parse(line), headers }) as (typeof stored)[0]);
      const expected = stored.filter(({ timestamp }) => timestamp >= sinceMs);
      expect(inOrder(records)).toEqual(expected);
    }
  },
);

it.skipIf(!isPossible)(
  "shares partitions in a group whose members leave and are killed",
  async () => {
    await createTopic("kcat-group");
    const settings = ["session.timeout.ms=6000", "auto.offset.reset=earliest"];
    const options = [
      "-q",
      "-u",
      "-f",
      '{"value":"%s"}\n',
      ...settings.flatMap((one) => ["-X", one]),
    ];
    const command = [
      "kcat",
      "-b",
      server.bootstrap,
      ...options,
      "-G",
      "kcat-workers",
      "kcat-group",
    ];
    const [first, second, third] = [command, command, command].map(
      (each) => new ClientProcess(each),
    );
    if (first === undefined || second === undefined || third === undefined) throw new Error();
    const work = new GroupWork(server, "kcat-group", "kcat-workers");
    await work.settled(3);
    await work.round([first, second, third]);
    await work.settled(3);
    await third.stop();
    await work.settled(2);
    await second.kill();
    await work.round([first]);
    await work.settled(1);
    await first.stop();
    const seen = [first, second, third].flatMap(numbersOf).toSorted((a, b) => a - b);
    expect(seen).toEqual(work.numbers());
  },
);

it.skipIf(!isPossible)("loses and doubles nothing when a leader is killed under load", async () => {
  await createTopic("kcat-load");
  const settings = ["-X", "enable.idempotence=true", "-K", "="];
  const producer = new ClientProcess([
    "kcat",
    "-b",
    server.bootstrap,
    "-t",
    "kcat-load",
    "-P",
    ...settings,
  ]);
  const lines = Array.from({ length: LOAD_COUNT }, (_, number) => `key-${number % 20}=${number}`);
  producer.write(lines.slice(0, LOAD_COUNT / 2));
  const start = await server.killLeader("kcat-load");
  producer.write(lines.slice(LOAD_COUNT / 2));
  await producer.finish();
  await start();
  const stored = inOrder(await server.read("kcat-load"));
  expect(stored).toHaveLength(LOAD_COUNT);
  expect(faultsOf([], stored)).toEqual([]);
});

it.skipIf(!isPossible)(
  "keeps the order without idempotence when it is faster than the disks",
  async () => {
    await createTopic("kcat-flood");
    const kcat = ["kcat", "-b", server.bootstrap, "-t", "kcat-flood", "-p", "0", "-P"];
    const producer = new ClientProcess(kcat);
    const lines = Array.from({ length: 10_000 }, (_, number) => `${number}`.padEnd(10_000));
    producer.write(lines);
    await producer.finish();
    const stored = inOrder(await server.read("kcat-flood"));
    expect(stored.length).toBe(lines.length);
    expect(faultsOf([], stored)).toEqual([]);
  },
);
