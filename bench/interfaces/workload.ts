import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { mapConcurrently } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { historyEvents } from "../history/events.ts";
import { compress } from "../history/stratalog-logs.ts";
import { PARTITION_COUNT } from "../kafka/target.ts";

const EVENTS_PER_ENTITY = 10;
const WRITERS = { concurrency: 256 };

/** An event with its value as JSON text. */
export interface KeyedEvent {
  readonly key: string;
  readonly value: string;
}

/** The inputs of all jobs at one size. */
export interface Workload {
  readonly events: readonly KeyedEvent[];
  readonly entityKeys: readonly string[];
  /** The events, in plain segments and with a key index. */
  readonly plain: string;
  /** The same in compressed segments. */
  readonly compressed: string;
  /** An empty topic for the jobs that write. */
  readonly sink: string;
  /** Makes the name of a group, a queue or a further topic unique. */
  readonly nameOf: (label: string) => string;
  /** The events as values, as saved records, and as a table with quoted cells. */
  readonly files: Readonly<Record<"lines" | "records" | "csv", string>>;
}

/** Stores the events as concurrent callers would, so that batches are small. */
export async function prepareWorkload(
  log: Stratalog,
  size: number,
  folder: string,
): Promise<Workload> {
  const entityCount = Math.ceil(size / EVENTS_PER_ENTITY);
  const keyOf = (number: number): string => `entity/${(number % entityCount).toString(36)}`;
  const events = historyEvents(size).events.map(({ value }, at) => ({ key: keyOf(at), value }));
  const nameOf = (label: string): string => `${label}-${size}`;
  const [plain, compressed, sink] = [nameOf("plain"), nameOf("compressed"), nameOf("sink")];
  const settings = { partitions: PARTITION_COUNT, compressionDelayMs: -1 };
  await log.admin().createTopic({ name: sink, ...settings });
  await using producer = log.producer();
  for (const topic of [plain, compressed]) {
    await log.admin().createTopic({ name: topic, keyIndex: true, ...settings });
    await mapConcurrently(events, WRITERS, (event) => producer.send({ topic, ...event }));
  }
  await compress(log, compressed);
  const entityKeys = Array.from({ length: entityCount }, (_, number) => keyOf(number));
  const files = await writeFiles(events, folder);
  return { events, entityKeys, plain, compressed, sink, nameOf, files };
}

async function writeFiles(events: readonly KeyedEvent[], folder: string) {
  const write = async (name: string, lines: readonly string[]): Promise<string> => {
    await writeFile(join(folder, name), `${lines.join("\n")}\n`);
    return join(folder, name);
  };
  const cells = events.map(({ key, value }) => `${key},"${value.replaceAll('"', '""')}"`);
  return {
    lines: await write(
      "lines.jsonl",
      events.map(({ value }) => value),
    ),
    records: await write(
      "records.jsonl",
      events.map((event) => JSON.stringify(event)),
    ),
    csv: await write("table.csv", ["entity,event", ...cells]),
  };
}
