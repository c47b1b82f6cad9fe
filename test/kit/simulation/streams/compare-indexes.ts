import { encodeUtf8, present } from "@stratalog/base";
import type { IndexPart } from "@stratalog/key-index";
import { keyIndexState, topicByName } from "@stratalog/metadata";
import { decodeBatch, partitionOfKey } from "@stratalog/record-batch";
import { ANONYMOUS } from "@stratalog/services";
import { must } from "@stratalog/simulator";
import type { ChangingCluster } from "../changing-cluster.ts";
import { ENTITIES, KEYS, type StoredEntry } from "./stream-history.ts";

const PARTITIONS = [0, 1];
const WHOLE = { direction: "forwards", maxRecords: 10_000, maxBytes: 1e9 } as const;

function replicasOf(cluster: ChangingCluster, partition: number) {
  return cluster.brokersOf(`${ENTITIES}/${partition}`).map((id) => {
    const { finder } = present(cluster.machine(id).services, "services");
    return { id, ...finder.findParts({ topic: ENTITIES, partition }, "fetch", ANONYMOUS) };
  });
}

/** The highest log start of each partition. */
export function logStartsOf(cluster: ChangingCluster): readonly number[] {
  return PARTITIONS.map((partition) =>
    Math.max(...replicasOf(cluster, partition).map(({ replica }) => replica.logStartOffset)),
  );
}

/** What keeps the replicas of the entities from being alike. */
export function unsettled(cluster: ChangingCluster): readonly string[] {
  const topic = present(topicByName(cluster.image, ENTITIES), "the topic");
  if (keyIndexState(topic) !== "ready") return [`the index is ${keyIndexState(topic)}`];
  return PARTITIONS.flatMap((partition) => {
    if (topic.partitions[partition]?.wanted !== undefined) return `${partition} still moves`;
    const replicas = replicasOf(cluster, partition);
    const end = Math.max(...replicas.map(({ replica }) => replica.logEndOffset));
    const behind = replicas.filter(({ keys }) => keys?.status?.indexedOffset !== end);
    return behind.map(({ id }) => `the index of ${partition} on ${id} has not reached ${end}`);
  });
}

/** Every replica's index must give what a replay has. No client may read by key afterwards. */
export async function compareIndexes(
  cluster: ChangingCluster,
  stored: readonly StoredEntry[],
  isCompacted: boolean,
): Promise<void> {
  for (const partition of PARTITIONS) {
    const own = KEYS.filter((key) => partitionOfKey(encodeUtf8(key), 2) === partition);
    for (const { id, replica, keys } of replicasOf(cluster, partition)) {
      const part = keys as IndexPart;
      // A follower answers once it needs no majority to tell where its log ends.
      part.attach({
        produce: (request) => replica.produce(request),
        onAvailable: (callback) => replica.onAvailable(callback),
        listOffset: () => Promise.resolve({ offset: replica.highWatermark } as never),
      });
      for (const key of own) {
        const { batches, revision } = await part.read({ ...WHOLE, key: encodeUtf8(key) });
        // Retention goes on meanwhile, and each replica compacts by itself.
        const start = logStartsOf(cluster)[partition] ?? 0;
        const wanted = stored.filter((entry) => entry.key === key && entry.offset >= start);
        const newest = wanted.at(-1);
        const head = newest === undefined || newest.isTombstone === true ? "none" : newest.offset;
        const counts = (offset: number) => (isCompacted ? offset === head : offset >= start);
        const offsets = (records: readonly { offset: number }[]): string =>
          String(records.map(({ offset }) => offset).filter(counts));
        const records = batches.flatMap((batch) => [...decodeBatch(batch)]);
        const found = `${offsets(records)} at ${Number(revision) >= start ? revision : "none"}`;
        const right = `${offsets(wanted)} at ${head}`;
        must(found === right, `the index on ${id} has ${key} as ${found}, not ${right}`);
      }
    }
  }
}
