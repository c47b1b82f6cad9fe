import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { bytes } from "../core/serdes/serde.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import { ANY_SIZE } from "../fetch/core/batch-size.ts";
import { readKey } from "../fetch/read-key.ts";
import { TopicReader } from "../replay/topic-reader.ts";
import { findSnapshotTopics } from "./snapshot-owners.ts";

/** The place of an erasure mark. */
interface Mark extends TopicPartition {
  readonly offset: number;
}

const SERDES = { key: bytes, value: bytes };
const PAGE_RECORDS = 100;

/**
 * The snapshot topics that the marks have not reached, each with the first mark concerned. That
 * happens to marks of other clients, and of releases before 0.11.0.
 */
export async function unerasedSnapshots(
  cluster: Cluster,
  given: readonly Mark[],
  signal: AbortSignal | undefined,
): Promise<readonly { readonly topic: string; readonly mark: Mark }[]> {
  const marks = new Map(given.map((mark) => [nameOf(mark), mark]));
  const marksIn = (topic: string) => [...marks.values()].filter((mark) => mark.topic === topic);
  const mayHaveSnapshot = async (topic: string, mark: Mark): Promise<boolean> => {
    const key = await keyAt(cluster, mark, signal);
    if (key === undefined) return true;
    const query = { topic, key, backwards: true, maxRecords: PAGE_RECORDS, signal, serdes: SERDES };
    const { records } = await readKey(cluster, query);
    const isMarked = records.some(({ partition, position: offset }) =>
      marks.has(nameOf({ topic, partition, offset })),
    );
    return records.length > 0 && !isMarked;
  };
  const unerased = [];
  for (const events of new Set(given.map(({ topic }) => topic))) {
    for (const topic of await findSnapshotTopics(cluster, events, signal)) {
      // The SDK's receipts have a mark in each snapshot topic for each entity.
      if (marksIn(topic).length >= marksIn(events).length) continue;
      for (const mark of marksIn(events)) {
        if (!(await mayHaveSnapshot(topic, mark).catch(cannotKnow))) continue;
        unerased.push({ topic, mark });
        break;
      }
    }
  }
  return unerased;
}

function nameOf({ topic, partition, offset }: Mark): string {
  return `${topic}/${partition}/${offset}`;
}

async function keyAt(cluster: Cluster, mark: Mark, signal: AbortSignal | undefined) {
  const { topic, partition, offset } = mark;
  const range = { topic, partitions: [partition], from: { offset }, to: { offset: offset + 1 } };
  const reader = new TopicReader(cluster, { ...range, signal }, { scope: cluster.scope });
  try {
    const key = (await reader.nextStored(ANY_SIZE))?.reader.next()?.keyBytes;
    return key ? new Uint8Array(key) : undefined;
  } finally {
    reader.scope.close();
  }
}

function cannotKnow(error: unknown): true {
  const { code } = CodedError.from(error);
  if (code === "ACCESS_DENIED" || code === "OFFSET_OUT_OF_RANGE") return true;
  throw error;
}
