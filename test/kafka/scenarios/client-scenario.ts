import { randomBytes } from "node:crypto";
import { describe, expect, it } from "vitest";
import { eventually } from "../../kit/waits/eventually.ts";
import { isRequired } from "../../kit/skips.ts";
import { ClientProcess } from "./client-process.ts";
import { type KafkaClient, KAFKAJS } from "./clients.ts";
import { GroupWork, numbersOf } from "./group-work.ts";
import type { KafkaServer } from "./kafka-server.ts";
import { faultsOf, KEY_COUNT, ProducerLoad } from "./producer-load.ts";
import { asSent, inOrder, sampleRecords, type StoredRecord } from "./records.ts";
import { TransactingClient } from "./transacting-client.ts";

const PARTITIONS = 6;
/** The test waits for it once, and a member that a busy machine holds up must not reach it. */
const SESSION_TIMEOUT_MS = 12_000;
/** Aborted records that take several fetches of most clients. */
const LARGE_HOLE = Array.from(
  { length: 25 },
  () => `send ${randomBytes(45_000).toString("base64")}`,
);
const MARKER_KEY = "\0\0\0\u0001";
const START_MS = Date.UTC(2026, 0, 1);

/** What every client of Kafka does against a server, with its own default settings. */
export function describeClient(client: KafkaClient, serverOf: () => KafkaServer): void {
  const { name, command, codecs } = client;

  /** Runs the client's program until it is done, with lines on its standard input. */
  async function run(args: readonly (string | number)[], lines: readonly string[] = []) {
    const [action = "", ...others] = args;
    const program = new ClientProcess(command, action, serverOf().bootstrap, ...others);
    if (lines.length > 0) program.write(lines);
    await program.finish();
    return program.lines;
  }

  async function read(topic: string, sinceMs: number, count: number) {
    const program = new ClientProcess(command, "read", serverOf().bootstrap, topic, sinceMs);
    await program.until(`${count} records`, () => program.lines.length >= count);
    await program.kill();
    return inOrder(program.records);
  }

  /** Records as the client shows them. */
  function shown(stored: readonly StoredRecord[]): readonly StoredRecord[] {
    if (client.readsEmptyAsNull !== true) return stored;
    return stored.map((record) => ({
      ...record,
      key: record.key === "" ? null : record.key,
      value: record.value === "" ? null : record.value,
    }));
  }

  describe(name, () => {
    it.concurrent("creates a topic, and its records are the same for another client, and that client's for it", async () => {
      const server = serverOf();
      const topic = `${name}-codecs`;
      await run(["create", topic, PARTITIONS]);
      const samples = codecs.map((codec, index) => {
        return { codec, records: sampleRecords(codec, START_MS + index * 60_000) };
      });
      await Promise.all(
        samples.map(async ({ codec, records }) => {
          const lines = records.map((record) => JSON.stringify(record));
          const acknowledged = await run(["produce", topic, codec], lines);
          expect(acknowledged.toSorted()).toEqual(lines.toSorted());
        }),
      );
      const sent = samples.flatMap(({ records }) => records);
      expect(asSent(await server.read(topic))).toEqual(sent);

      const middleMs = START_MS + codecs.length * 60_000;
      const others = sampleRecords("other client", middleMs);
      await server.write(topic, others);
      const stored = inOrder(await server.read(topic));
      expect(asSent(stored)).toEqual([...sent, ...others]);
      expect(await read(topic, 0, stored.length)).toEqual(shown(stored));
      expect(await read(topic, middleMs, others.length)).toEqual(
        shown(stored.filter(({ timestamp }) => timestamp >= middleMs)),
      );
      // The records of a key are in one partition, whichever client wrote them.
      const places = stored
        .filter(({ timestamp }) => client.hasOwnPartitioner !== true || timestamp < middleMs)
        .filter(({ key }) => key !== null && key !== "")
        .map(({ key, partition }) => `${key} in ${partition}`);
      expect(new Set(places).size).toBe(new Set(stored.map(({ key }) => key)).size - 2);
    });

    it.concurrent("shares partitions in a group whose members join, leave and are killed", async () => {
      const server = serverOf();
      const [topic, group] = [`${name}-group`, `${name}-workers`];
      await run(["create", topic, PARTITIONS]);
      const join = () =>
        new ClientProcess(command, "consume", server.bootstrap, topic, group, SESSION_TIMEOUT_MS);
      await using first = join();
      await using second = join();
      await using third = join();
      const work = new GroupWork(server, topic, group);

      await work.settled(3);
      await work.round([first, second, third]);
      const hadPart = [first, second, third].filter((member) => member.lines.length > 0);
      await work.settled(3);
      await third.stop();
      await work.settled(2);
      await work.round([first, second]);
      await work.settled(2);
      await second.kill();
      await work.round([first]);
      await work.settled(1);
      await first.stop();
      await using next = join();
      await work.round([next]);
      await next.kill();

      const seen = [first, second, third, next].flatMap(numbersOf).toSorted((a, b) => a - b);
      if (client.rereadsInGroups === true) {
        expect([...new Set(seen)]).toEqual(work.numbers());
      } else {
        expect(hadPart).toHaveLength(3);
        expect(seen).toEqual(work.numbers());
      }
    });

    it.concurrent("shows records and offsets of committed transactions alone", async () => {
      const server = serverOf();
      const topic = `${name}-transactions`;
      await run(["create", topic, 1]);
      const writing = client.onlyReadsTransactions === true ? KAFKAJS : client;
      const committedOffset = async () => (await server.describeGroup(topic, topic)).committedCount;
      await using writer = new TransactingClient(writing, server.bootstrap, topic);
      await writer.do("begin", "send a", "send b", "commit");
      await using reader = new ClientProcess(command, "read", server.bootstrap, topic, 0);
      await reader.until("two records", () => reader.lines.length >= 2);

      await writer.do("begin", ...LARGE_HOLE, "offset 1", "abort");
      expect(await committedOffset()).toBe(0);
      await writer.do("begin", "send c", "offset 2");
      expect(await committedOffset()).toBe(0);
      await writer.do("commit");
      await eventually("the offset is committed", async () => (await committedOffset()) === 2);

      // A new instance aborts what the old one has open, and the old one commits nothing.
      await writer.do("begin", "send fenced");
      await using successor = new TransactingClient(writing, server.bootstrap, topic);
      await successor.do("begin", "send d", "commit");
      await expect(writer.do("commit")).rejects.toThrow(/fence|epoch/i);
      const seen = () =>
        reader.records.filter(({ key }) => client.showsMarkers !== true || key !== MARKER_KEY);
      await reader.until("four records", () => seen().length >= 4);
      const stored = await server.read(topic);
      expect(stored.map(({ value }) => value)).toEqual(["a", "b", "c", "d"]);
      expect(seen()).toEqual(stored);
    });

    it.runIf(isRequired("kafka-clients"))("writes and reads a compacted topic", async () => {
      const server = serverOf();
      const topic = `${name}-compacted`;
      await run(["create", topic, 1]);
      await server.compact(topic);
      // Of each batch only records in the middle stay.
      const recordsOf = (label: string, value: string) =>
        ["x", `${label}-a`, "x", `${label}-b`, "x"].map((key) => {
          return { key, value: key === "x" ? "old" : value, headers: {}, timestamp: START_MS };
        });
      for (const codec of codecs) {
        const lines = recordsOf(codec, "v".repeat(500)).map((record) => JSON.stringify(record));
        await run(["produce", topic, codec], lines);
      }
      // These take several fetches, each of which ends in a hole.
      for (let at = 0; at < 40; at++)
        await server.write(topic, recordsOf(`${at}`, "v".repeat(25_000)));
      await server.compact(topic);
      const stored = await server.read(topic);
      expect(stored).toHaveLength(2 * (codecs.length + 40) + 1);
      expect(await read(topic, 0, stored.length)).toEqual(stored);
    });

    it("loses and doubles nothing and keeps the order when a leader is killed under load", async () => {
      const server = serverOf();
      const topic = `${name}-load`;
      await run(["create", topic, PARTITIONS]);
      await using load = new ProducerLoad(command, server.bootstrap, topic);
      await load.more(100);
      // A reader makes the scenario longer than every `npm test` can afford.
      const hasReader = isRequired("kafka-clients") && client.failsWithItsBroker !== true;
      await using reader = hasReader
        ? new ClientProcess(command, "read", server.bootstrap, topic, 0)
        : undefined;
      await reader?.until("every key", () => {
        return new Set(reader.records.map(({ key }) => key)).size === KEY_COUNT;
      });
      const start = await server.killLeader(topic);
      const isBack = start();
      await load.more(200);
      await isBack;
      const acknowledged = await load.stop();
      const stored = inOrder(await server.read(topic));
      expect(faultsOf(acknowledged, stored)).toEqual([]);
      await reader?.until("every record", () => new Set(reader.lines).size === stored.length);
    });
  });
}
