import { mkdtempDisposable, readdir, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startJavaClient, startKafka } from "../kafka/clusters.ts";
import { temporaryTopic } from "../kafka/target.ts";
import { CpuMeter } from "../process-cpu.ts";
import type { HistoryEvent } from "./events.ts";
import { checkSingleBatches, type StoredLog } from "./stored-log.ts";

const KINDS = {
  kafka: { name: "Kafka", topicSettings: {} },
  "kafka-zstd": { name: "Kafka, zstd", topicSettings: { "compression.type": "zstd" } },
};

/** Starts a broker of Apache Kafka, and writes a topic of each kind. */
export async function kafkaLogs(
  kinds: readonly (keyof typeof KINDS)[],
  { events, jars }: { readonly events: readonly HistoryEvent[]; readonly jars: string },
  running: AsyncDisposableStack,
): Promise<StoredLog[]> {
  const directory = running.use(await mkdtempDisposable(join(tmpdir(), "history-bench-"))).path;
  const [file, data] = [join(directory, "events"), join(directory, "data")];
  const lines = events.map(({ timestamp, key, value }) => `${timestamp}\t${key}\t${value}\n`);
  await writeFile(file, lines.join(""));
  const { bootstrap, brokers } = running.use(await startKafka(jars, 1, { "log.dirs": data }));
  const program = join(import.meta.dirname, "JavaHistory.java");
  const logs: StoredLog[] = [];
  for (const kind of kinds) {
    const target = { ...KINDS[kind], bootstrap, meter: new CpuMeter(brokers) };
    const { name: topic } = running.use(await temporaryTopic(target));
    const reader = running.use(startJavaClient(jars, program, bootstrap));
    await reader.ask("write", topic, file);
    await checkSingleBatches(target, topic, events.length);
    const storedBytes = await segmentBytes(data, topic);
    logs.push({ name: target.name, target, topic, storedBytes, reader });
  }
  return logs;
}

async function segmentBytes(directory: string, topic: string): Promise<number> {
  let sizeBytes = 0;
  for (const path of await readdir(directory, { recursive: true })) {
    if (!path.startsWith(topic) || !path.endsWith(".log")) continue;
    sizeBytes += (await stat(join(directory, path))).size;
  }
  return sizeBytes;
}
