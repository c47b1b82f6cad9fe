// Every way of reading gives the same records and commits, however the log was written.
import { silentLogger } from "@stratalog/base";
import { startTestCluster } from "@stratalog/testing";
import * as fc from "fast-check";
import { afterAll, beforeAll, expect, it } from "vitest";
import { isRequired } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const PARTITIONS = [0, 1];
let cluster;
let log;
let nameCount = 0;

beforeAll(async () => {
  const settings = { "log.cleaner.backoff.ms": 50, "wal.checkpoint.interval.ms": 100 };
  cluster = await startTestCluster({ settings });
  log = cluster.connect({ logger: silentLogger });
});
afterAll(() => cluster[Symbol.asyncDispose]());

const write = fc.record({
  partition: fc.constantFrom(...PARTITIONS),
  count: fc.oneof(fc.constant(1), fc.constant(1), fc.integer({ min: 2, max: 40 })),
  compression: fc.constantFrom("none", "none", "none", "gzip", "lz4", "zstd"),
  kind: fc.constantFrom("plain", "plain", "plain", "committed", "aborted"),
});
const scenario = fc.record({
  writes: fc.array(write, { minLength: 5, maxLength: 40 }),
  /** How many writes come before the compaction. */
  compactedCount: fc.option(fc.integer({ min: 1, max: 30 }), { nil: 0, freq: 2 }),
  max: fc.oneof(fc.integer({ min: 1, max: 7 }), fc.integer({ min: 8, max: 200 })),
  maxWaitMs: fc.constantFrom(0, 5),
  bufferBytes: fc.constantFrom(1_024, 8_192, 1_000_000),
  /** A share of each partition's offsets. */
  seekShare: fc.double({ min: 0, max: 1, noNaN: true }),
});

const textOf = (record) => `${record.offset} ${record.keyText()} ${record.text()}`;

/** Writes a topic, and returns what each partition should have: by offset, its key and value. */
async function writeTopic(topic: string, writes, compactedCount: number) {
  const admin = log.admin();
  await admin.createTopic({ name: topic, partitions: PARTITIONS.length });
  const logs: ({ key: string; value: string } | undefined)[][] = PARTITIONS.map(() => []);
  for (const [index, { partition, count, compression, kind }] of writes.entries()) {
    const records = Array.from({ length: count }, (_, n) => {
      const at = logs[partition].length + n;
      return { partition, key: `k${at % 5 === 0 ? at : at % 7}`, value: String(at).repeat(30) };
    });
    logs[partition].push(...records.map((each) => (kind === "aborted" ? undefined : each)));
    await using producer = log.producer({ compression });
    if (kind === "plain") await producer.sendBatch({ topic, records });
    else {
      const ended = producer.transaction(async (tx) => {
        await tx.sendBatch({ topic, records });
        if (kind === "aborted") throw new Error("aborted on purpose");
      });
      await (kind === "aborted" ? expect(ended).rejects.toThrow("on purpose") : ended);
    }
    if (index + 1 === compactedCount) await compact(topic, logs);
  }
  return logs;
}

async function compact(topic: string, logs): Promise<void> {
  const admin = log.admin();
  const set = { "cleanup.policy": "compact", "max.compaction.lag.ms": "1" };
  await admin.alterConfig(topic, { set });
  await eventually("the topic is compacted", async () => {
    const states = await admin.describeCompaction(topic);
    return states.every(({ partition, cleanOffset }) => cleanOffset >= logs[partition].length);
  });
  const hour = "3600000";
  await admin.alterConfig(topic, {
    set: { "max.compaction.lag.ms": hour, "min.compaction.lag.ms": hour },
  });
  for (const records of logs) {
    const last = new Map(records.map((record, at) => [record?.key, at]));
    for (const [at, record] of records.entries()) {
      if (last.get(record?.key) !== at) records[at] = undefined;
    }
  }
}

async function readRecords(records, note): Promise<void> {
  for await (const record of records) note(record);
}

async function readBatches(batches, note, max = Infinity): Promise<void> {
  for await (const batch of batches) {
    const records = [...batch];
    expect(records.length).toBeLessThanOrEqual(max);
    expect([batch.count, batch.firstOffset, batch.endOffset]).toEqual([
      records.length,
      records[0].offset,
      records.at(-1).offset + 1n,
    ]);
    for (const record of records) note(record);
  }
}

it("every way of reading gives the same records and commits", async () => {
  const check = async ({ writes, compactedCount, max, maxWaitMs, bufferBytes, seekShare }) => {
    const topic = `topic-${nameCount++}`;
    const logs = await writeTopic(topic, writes, compactedCount);
    const ends = logs.map(({ length }) => BigInt(length));
    const middles = logs.map(({ length }) => Math.floor(length * seekShare));
    const within = (isWanted = (_at: number, _partition: number) => true) =>
      logs.map((records, partition) =>
        records.flatMap((record, at) =>
          record && isWanted(at, partition) ? `${at} ${record.key} ${record.value}` : [],
        ),
      );
    const all = within();
    const loops = {
      records: readRecords,
      stored: (reader, note) => readBatches(reader.batches(), note),
      sized: (reader, note) => readBatches(reader.batches({ max, maxWaitMs }), note, max),
    };
    // The records are kept and decoded last, which also shows that they never change.
    const collect = async (read) => {
      const records: unknown[][] = PARTITIONS.map(() => []);
      await read((record) => void records[record.partition].push(record));
      return records.map((some) => some.map(textOf));
    };

    for (const [name, loop] of Object.entries(loops)) {
      const middle = { offsets: Object.fromEntries(middles.entries()) };
      const head = log.replay({ topic, bufferBytes, to: middle });
      const before = within((at, partition) => at < middles[partition]);
      expect(await collect((note) => loop(head, note)), name).toEqual(before);
      const tail = log.replay({ topic, bufferBytes, from: { cursor: head.cursor } });
      const after = within((at, partition) => at >= middles[partition]);
      expect(await collect((note) => loop(tail, note)), name).toEqual(after);
      expect(tail.progress.fraction).toBe(1);
    }
    const fold = (note) => log.materialize({ topic, bufferBytes, fold: (_, each) => note(each) });
    expect(await collect(fold), "view").toEqual(all);

    const ways = { ...loops, run: (consumer, handler) => consumer.run({ handler }) };
    const consume = async ([name, way]) => {
      const group = `${topic}-${name}`;
      const options = { group, topics: [topic], from: "earliest", commitIntervalMs: 20 };
      await using consumer = log.consumer({ ...options, bufferBytes });
      // Each partition jumps to its middle at its first record, and delivers what follows once.
      const sought = new Set<number>();
      const read = await collect(async (note) => {
        const seekOrNote = (record) => {
          const { partition } = record;
          if (sought.has(partition)) return note(record);
          sought.add(partition);
          consumer.seek({ topic, partition, offset: middles[partition] });
        };
        const isLoop = name === "stored" || name === "sized";
        const reading = isLoop
          ? seekingLoop(consumer.batches(name === "sized" ? { max, maxWaitMs } : {}), seekOrNote)
          : way(consumer, seekOrNote);
        const committed = async () => {
          const { offsets = [] } = await log
            .admin()
            .describeGroup(group)
            .catch(() => ({}));
          return PARTITIONS.map((at) => offsets.find((one) => one.partition === at)?.offset ?? 0n);
        };
        await Promise.race([reading, expect.poll(committed, { interval: 20 }).toEqual(ends)]);
        await consumer.close();
        await reading;
      });
      expect(read, name).toEqual(within((at, partition) => at >= middles[partition]));
    };
    await Promise.all(Object.entries(ways).map(consume));
    await log.admin().deleteTopic(topic);
  };
  await fc.assert(fc.property(scenario, check), {
    numRuns: isRequired("slow") ? 25 : 10,
    endOnFailure: true,
  });
});

/** A seek ends the batch that is being read, so its records are handled one at a time. */
async function seekingLoop(batches, handle): Promise<void> {
  for await (const batch of batches) for (const record of batch) handle(record);
}
