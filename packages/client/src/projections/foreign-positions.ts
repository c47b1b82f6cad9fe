import type { CodedError } from "@stratalog/base";
import { askForTopic } from "../admin/topic-changes.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { Origin } from "../core/origin.ts";
import { verifiedEnds } from "./core/verified-ends.ts";
import type { PositionKey, StoredPosition } from "./offset-store.ts";
import { originError, unfinishedImportError, unverifiedError } from "./projection-errors.ts";

/** Whether a position was stored for another cluster or topic. Offset 0 is the same in all. */
export function isForeign(stored: StoredPosition, origin: Origin): boolean {
  return Number(stored.offset) > 0 && (stored.origin ?? origin) !== origin;
}

/**
 * A position that was stored for another topic is valid only if this topic was imported from that
 * one, and the import has verified the partition up to that offset.
 */
export class ForeignPositions {
  readonly #cluster: Cluster;
  /** The setting `imported.from`, which says how far an import was verified, by the topic's origin. */
  readonly #imports = new Map<Origin, string>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /**
   * Returns the error that forbids resuming at `stored`, or undefined if resuming is safe.
   * Throws if the topic's settings cannot be fetched.
   */
  async refusal(
    { key, origin }: { readonly key: PositionKey; readonly origin: Origin },
    stored: StoredPosition,
    signal: AbortSignal,
  ): Promise<CodedError | undefined> {
    let imported = this.#imports.get(origin);
    if (imported === undefined) {
      const { config } = await askForTopic(this.#cluster, key.topic, signal);
      const settings = new Map(config.map(({ name, value }) => [name, value]));
      // `import.source` is set while a restore or an import runs, and names Kafka for an import.
      if (settings.get("import.source")?.startsWith("kafka ")) return unfinishedImportError(key);
      imported = settings.get("imported.from");
      if (imported === undefined) return originError(key);
      this.#imports.set(origin, imported);
    }
    const ends = verifiedEnds(imported, { source: stored.origin ?? "", copy: origin });
    if (ends === undefined) return originError(key);
    const end = ends[key.partition] ?? 0;
    return Number(stored.offset) <= end ? undefined : unverifiedError(key, stored.offset, end);
  }
}
