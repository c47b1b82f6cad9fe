// A projection whose `from` is "latest" or a point stores where it starts, before it reads anything.
// So a restart finds that position, and does not look `from` up again.
import type { Cluster } from "../connection/cluster.ts";
import { listOffsets, offsetSpecOf } from "../connection/list-offsets.ts";
import { newestTopic } from "../replay/newest-topic.ts";
import { rangesOf, resolveBounds } from "../replay/replay-ranges.ts";
import type { PositionKey, StoredPosition } from "./offset-store.ts";
import type { ProjectOptions } from "./project-options.ts";

type Options = Pick<ProjectOptions, "group" | "from" | "orderBy">;

/**
 * In one transaction, gives those of the keys that have no position the result of `startOf`, if it
 * has one. Resolves with whether there was such a key.
 */
export type FillPositions = (
  keys: readonly PositionKey[],
  startOf: (key: PositionKey) => StoredPosition | undefined,
) => Promise<boolean>;

/** Whether a new projection starts elsewhere than at a partition's first record. */
export function hasStartPoint({ from = "earliest" }: Pick<ProjectOptions, "from">): boolean {
  return from !== "earliest";
}

/** Whether no projection has saved a position. Offset 0 with an origin is a saved one. */
export function isUnsaved(stored: StoredPosition | undefined): boolean {
  return stored === undefined || (Number(stored.offset) === 0 && (stored.origin ?? null) === null);
}

/**
 * Stores the start of a topic's partitions. Partition 0 comes last, so its position shows that the
 * topic has begun. Those of `unsaved` were then added later, and start at their first record.
 */
export async function storeStart(
  cluster: Cluster,
  options: Options & { readonly topic: string; readonly signal: AbortSignal },
  { unsaved, fill }: { readonly unsaved: readonly PositionKey[]; readonly fill: FillPositions },
): Promise<void> {
  const { group, topic, from, orderBy, signal } = options;
  const keyOf = (partition: number): PositionKey => ({ group, topic, partition });
  await cluster.refresh([topic], signal);
  const cached = cluster.cache.topic(topic);
  if (cached === undefined) {
    // Every record of a topic that does not exist yet comes after "latest".
    if (from === "latest") await fill([keyOf(0)], () => ({ offset: 0n, origin: "" }));
    return;
  }
  if (cached.isRestoring) return;
  const isNew = await fill([keyOf(0)], () => undefined);
  const { origin, leaders } = isNew ? await newestTopic(cluster, topic, signal) : cached;
  const keys = isNew ? leaders.map((_leader, partition) => keyOf(partition)) : unsaved;
  const offsets = isNew ? await offsetsAt(cluster, options, keys) : [];
  const startOf = ({ partition }: PositionKey) => ({
    offset: BigInt(offsets[partition] ?? 0),
    origin,
  });
  const transactions = orderBy === "time" ? [keys] : keys.map((key) => [key]).toReversed();
  for (const some of transactions) if (some.length > 0) await fill(some, startOf);
}

/** The offsets that `from` stands for. Throws OFFSET_OUT_OF_RANGE for one that the topic lacks. */
async function offsetsAt(
  cluster: Cluster,
  { topic, from = "earliest", signal }: Parameters<typeof storeStart>[1],
  keys: readonly PositionKey[],
): Promise<readonly number[]> {
  if (typeof from === "object" && "timestamp" in from) {
    const queries = keys.map((key) => ({ ...key, at: offsetSpecOf(from) }));
    return (await listOffsets(cluster, queries, signal)).map(({ offset }) => offset);
  }
  const partitions = keys.map(({ partition }) => partition);
  const bounds = await resolveBounds(cluster, { topic, partitions, from }, signal);
  rangesOf(bounds, from);
  return bounds.map(({ wantedStart }) => wantedStart);
}
