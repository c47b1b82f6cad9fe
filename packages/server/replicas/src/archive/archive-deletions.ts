import {
  backupsFolder,
  type Bucket,
  RetriedTask,
  keptSinceMs,
  removeObjects,
  topicFolder,
} from "@stratalog/archive";
import { slowestWallMs, type TopicId } from "@stratalog/base";
import type { MetadataImage } from "@stratalog/metadata";

export interface ArchiveDeletionsOptions {
  readonly bucket: Bucket;
  readonly delayMs: number;
  /** Aborts when the broker stops. */
  readonly signal: AbortSignal;
  submit(change: { readonly deletedMs: number } | { readonly emptied: TopicId }): Promise<void>;
}

/** The work of the controller's leader on the objects that no partition looks after any more. */
export class ArchiveDeletions {
  readonly #options: ArchiveDeletionsOptions;
  readonly #task: RetriedTask;
  /** When a folder that was emptied is due again. */
  readonly #againAtMs = new Map<string, number>();

  constructor(options: ArchiveDeletionsOptions) {
    this.#options = options;
    this.#task = new RetriedTask(options.bucket.options);
  }

  get trouble(): string | undefined {
    const { trouble } = this.#task;
    return trouble && `deleted data cannot be removed from the archive: ${trouble}`;
  }

  /** For every second. `oldestBackupMs` is the time since which the cluster has its own backups. */
  step({ archive, deletedArchives }: MetadataImage, oldestBackupMs: number): void {
    const { bucket, delayMs } = this.#options;
    const { clock } = bucket.options;
    const nowMs = slowestWallMs(clock, Math.max(delayMs, bucket.limits.resweepMs));
    const earlier = archive?.earlier ?? [];
    const takenOver = earlier.filter((one) => one.isTakenOver).map((one) => one.clusterId);
    const owned = [bucket.clusterId, ...takenOver];
    const deletions = [...deletedArchives.values()];
    this.#task.start(async () => {
      if (deletions.some(({ sinceMs }) => sinceMs === undefined)) {
        await this.#options.submit({ deletedMs: Math.floor(clock.wallMs()) });
      }
      for (const { topicId, sinceMs, erasureDueMs = Infinity } of deletions) {
        if (sinceMs === undefined || nowMs < Math.min(sinceMs + delayMs, erasureDueMs)) continue;
        // The uploads of the topic's last leaders may arrive until then.
        const quietMs = sinceMs + bucket.limits.resweepMs;
        const folders = owned.map((clusterId) => topicFolder(clusterId, topicId));
        await this.#empty(folders, nowMs, nowMs < quietMs ? quietMs : Infinity);
        // A rehearsal keeps the record, for the day when it takes over.
        if (nowMs < quietMs || takenOver.length < earlier.length) continue;
        await this.#options.submit({ emptied: topicId });
        for (const folder of folders) this.#againAtMs.delete(folder);
      }
      const keptMs = nowMs - keptSinceMs(nowMs);
      const lastWeekMs = keptSinceMs(slowestWallMs(clock, keptMs));
      if (oldestBackupMs <= Math.min(lastWeekMs, bucket.restorableSinceMs)) {
        await this.#empty(takenOver.map(backupsFolder), nowMs, Infinity);
      }
    });
  }

  async #empty(folders: readonly string[], nowMs: number, againAtMs: number): Promise<void> {
    const { bucket, signal } = this.#options;
    for (const folder of folders) {
      if (nowMs < (this.#againAtMs.get(folder) ?? 0)) continue;
      await removeObjects(bucket.store, signal, folder);
      // An unmounted directory looks empty too.
      await bucket.verify();
      this.#againAtMs.set(folder, againAtMs);
    }
  }
}
