import { type CodedError, decodeJson, encodeUtf8, shape } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { callCoordinator } from "../connection/group-calls.ts";
import { listOffsets } from "../connection/list-offsets.ts";
import { isTemporary, OUTAGE_PAUSE_MS } from "../connection/retry-until.ts";
import { partitionName, type TopicPartition } from "../core/topic-partition.ts";
import type { Feed } from "../fetch/feed.ts";
import type { Scope } from "../runtime/scope.ts";
import type { PositionKey } from "./offset-store.ts";
import type { ProjectOptions } from "./project-options.ts";
import { lostTableError } from "./projection-errors.ts";
import { hasStartPoint } from "./start-positions.ts";

/** What is known of a partition besides its stored position. */
interface Note {
  /** The offset that the group or the store had last; -1 for none. */
  readonly offset: number;
  readonly tableId?: string | undefined;
  /**
   * How far compaction had come at the first applied batch. The read model needs no tombstone below
   * that. It is undefined until then.
   */
  readonly compactedTo?: number | undefined;
}

/** A partition whose next batch is about to be applied. */
interface Reading {
  readonly key: PositionKey;
  readonly feed?: Feed | undefined;
}

const NONE: Note = { offset: -1 };
const noteShape = shape.object({
  tableId: shape.optional(shape.text),
  compactedTo: shape.optional(shape.integer(0)),
});

/**
 * What a projection keeps in the metadata of its group's offsets, so that every instance and every
 * later start can tell a wrong read model from a rebuild.
 */
export class GroupNotes {
  /** Whether the group had applied records of the projection's topics when it was first read. */
  groupHasOffsets: boolean | undefined;
  readonly #cluster: Cluster;
  readonly #options: Pick<ProjectOptions, "group" | "topics" | "from">;
  readonly #notes = new Map<string, Note>();

  constructor(cluster: Cluster, options: Pick<ProjectOptions, "group" | "topics" | "from">) {
    this.#cluster = cluster;
    this.#options = options;
  }

  /** Reads the notes of partitions that this instance takes over, however long an outage lasts. */
  async load(partitions: readonly TopicPartition[] | "all", scope: Scope): Promise<void> {
    const { topics } = this.#options;
    const offsets = (await this.#fetch(scope)).filter(({ topic }) => topics.includes(topic));
    this.groupHasOffsets ??= offsets.some(({ offset }) => offset > 0);
    const byName = new Map(offsets.map((each) => [partitionName(each), each]));
    for (const name of partitions === "all" ? byName.keys() : partitions.map(partitionName)) {
      const { offset = -1, metadata = "" } = byName.get(name) ?? {};
      const decoded = decodeJson(encodeUtf8(metadata), noteShape);
      const { tableId, compactedTo = 0 } = decoded.ok ? decoded.value : {};
      // An instance may have ended between its first transaction and the group's commit.
      const isAtStart = offset === 0 || (offset < 0 && hasStartPoint(this.#options));
      this.#notes.set(name, { offset, tableId, compactedTo: isAtStart ? undefined : compactedTo });
    }
  }

  /** The metadata to commit with a partition's offset. */
  metadataOf(partition: TopicPartition): { readonly metadata?: string } {
    const { tableId, compactedTo = 0 } = this.#noteOf(partition);
    if (tableId === undefined && compactedTo === 0) return {};
    return { metadata: JSON.stringify({ tableId, compactedTo }) };
  }

  /** Takes the result of a transaction. */
  onStored(key: PositionKey, offset: number, tableId: string | undefined): void {
    const before = this.#noteOf(key);
    const beginsAgain =
      offset === 0 ? before.offset !== 0 : offset < before.offset && hasStartPoint(this.#options);
    const compactedTo = beginsAgain ? undefined : before.compactedTo;
    this.#notes.set(partitionName(key), { offset, tableId, compactedTo });
  }

  /** Looks up how far compaction has come, for the partitions that are at their first batch. */
  async noteCompaction(readings: readonly Reading[], signal: AbortSignal): Promise<void> {
    const first = readings.filter(({ key }) => this.#noteOf(key).compactedTo === undefined);
    if (first.length === 0) return;
    const queries = first.map(({ key }) => ({ ...key, at: "earliest" as const }));
    const found = await listOffsets(this.#cluster, queries, signal).catch(() => []);
    for (const [at, { key, feed }] of first.entries()) {
      const compactedTo = Math.max(found[at]?.agreedCleanOffset ?? 0, feed?.cleanOffset ?? 0);
      this.#notes.set(partitionName(key), { ...this.#noteOf(key), compactedTo });
      if (feed !== undefined) feed.compactedTo = compactedTo;
    }
  }

  /** What a feed that begins at the partition's stored position must know of compaction. */
  compactedToOf(partition: TopicPartition): number | undefined {
    return this.#noteOf(partition).compactedTo;
  }

  /** The error for a position that the store lacks, if it was in another table. */
  lossError(key: PositionKey, tableId: string | undefined): CodedError | undefined {
    const before = this.#noteOf(key);
    const isOtherTable = tableId !== undefined && (before.tableId ?? tableId) !== tableId;
    return isOtherTable && before.offset > 0
      ? lostTableError("the table of positions was dropped and created again", key.group)
      : undefined;
  }

  #noteOf(partition: TopicPartition): Note {
    return this.#notes.get(partitionName(partition)) ?? NONE;
  }

  async #fetch(scope: Scope) {
    const { group: groupId } = this.#options;
    const call = { method: "fetchOffsets", request: { groupId }, signal: scope.signal } as const;
    for (;;) {
      try {
        return (await callCoordinator(this.#cluster, groupId, call)).offsets;
      } catch (error) {
        if (!isTemporary(error)) throw error;
        await scope.sleep(OUTAGE_PAUSE_MS);
      }
    }
  }
}
