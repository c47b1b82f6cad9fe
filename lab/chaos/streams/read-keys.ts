import type { ConsumedRecord, Stratalog } from "@stratalog/client";
import { must } from "@stratalog/simulator";

const PARALLEL_READS = 6;

/** Throws unless `read` of each key of a topic gives what a full replay has. Counts the records. */
export async function compareKeys(log: Stratalog, topic: string): Promise<number> {
  const lineOf = (record: ConsumedRecord<unknown, unknown>): string =>
    `${record.partition}@${record.position} ${record.text()}`;
  const byKey = new Map<string, { lines: string[]; revision: bigint | "none" }>();
  let recordCount = 0;
  for await (const record of log.replay({ topic })) {
    const key = String(record.key);
    const { lines = [] } = byKey.get(key) ?? {};
    lines.push(lineOf(record));
    byKey.set(key, { lines, revision: record.valueBytes === null ? "none" : record.offset });
    recordCount++;
  }
  await using stream = log.stream({ topic });
  const left = byKey.entries();
  const readOn = async (): Promise<void> => {
    for (const [key, wanted] of left) {
      const { records, revision } = await stream.read(key);
      const isSame = records.map(lineOf).join("\n") === wanted.lines.join("\n");
      const text = `${records.length} records at ${revision}, and a replay ${wanted.lines.length}`;
      must(isSame && revision === wanted.revision, `${key} has ${text} at ${wanted.revision}`);
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_READS }, readOn));
  return recordCount;
}
