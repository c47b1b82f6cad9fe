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

/** Accepts a position of another origin only if the topic is a verified copy up to there. */
export class ForeignPositions {
  readonly #cluster: Cluster;
  /** The setting `imported.from`, by the origin of each topic that has it. */
  readonly #imports = new Map<Origin, string>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Why the projection cannot continue there, if there is a reason. Rejects without an answer. */
  async refusal(
    { key, origin }: { readonly key: PositionKey; readonly origin: Origin },
    stored: StoredPosition,
    signal: AbortSignal,
  ): Promise<CodedError | undefined> {
    let imported = this.#imports.get(origin);
    if (imported === undefined) {
      const { config } = await askForTopic(this.#cluster, key.topic, signal);
      const settings = new Map(config.map(({ name, value }) => [name, value]));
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
