import type { PartContext } from "@stratalog/partition";
import { restorePointsPrefix } from "../core/restore-points.ts";
import { type ArchivePlace, partitionFolder } from "../core/object-name.ts";
import type { Bucket } from "./bucket.ts";
import { RetriedTask } from "./retried-task.ts";
import { proposeToArchive } from "./archive-context.ts";
import { removeObjects } from "./remove-objects.ts";

/**
 * A leader's work after the archive was turned off: delete its objects, then end the generation.
 */
export class ArchiveEnding {
  readonly #replica: PartContext["state"];
  readonly #bucket: Bucket | undefined;
  readonly #signal: AbortSignal;
  readonly #task: RetriedTask | undefined;
  #isEmptied: boolean;

  /**
   * Without a bucket nothing is deleted, so an archive can be ended after its store is gone for
   * good.
   */
  constructor(replica: PartContext["state"], bucket: Bucket | undefined, signal: AbortSignal) {
    this.#replica = replica;
    this.#bucket = bucket;
    this.#signal = signal;
    this.#task = bucket && new RetriedTask(bucket.options);
    this.#isEmptied = bucket === undefined;
  }

  get trouble(): string | undefined {
    return this.#task?.trouble;
  }

  /** Called once a second, from the time when no replica needs the objects any more. */
  step(place: ArchivePlace): void {
    const bucket = this.#bucket;
    if (this.#isEmptied) proposeToArchive(this.#replica, { type: "end" });
    if (this.#isEmptied || bucket?.isVerified !== true) return;
    const empty = async (): Promise<void> => {
      await deleteGeneration(bucket, this.#signal, place);
      this.#isEmptied = true;
    };
    this.#task?.start(() => bucket.upkeep.run(empty));
  }
}

/** Deletes all objects of one generation, under each cluster id where this cluster may delete. */
export async function deleteGeneration(
  bucket: Bucket,
  signal: AbortSignal,
  place: ArchivePlace,
): Promise<void> {
  // The state names only the cluster ids of its current generation, so it cannot narrow this list.
  for (const clusterId of bucket.ownedIds) {
    await removeObjects(bucket.store, signal, restorePointsPrefix(clusterId, place));
    await removeObjects(bucket.store, signal, partitionFolder(clusterId, place));
  }
}
