import { readBackup, skipGap, StoredPartition } from "@stratalog/archive";
import { CodedError, formatBytes, present } from "@stratalog/base";
import { backupOfProgress, groupsBackupShape, snapshotOfBackup } from "@stratalog/coordinators";
import { type BatchRun, fillWithBatches, type GroupDescriptor } from "@stratalog/log-store";
import { resolveTopicConfig, type TopicImage } from "@stratalog/metadata";
import { rebuiltSnapshot, smallSegmentMsOf } from "@stratalog/replicas";
import type { StoppedDirectory } from "../recover/stopped-directory.ts";
import { type ArchivedPartition, queueOffsetIn, type SurveyedBackup } from "./archive-survey.ts";
import { downloadObjects } from "./download-objects.ts";
import { idWindowIn, type RestoreTime } from "./id-window.ts";
import type { ArchiveSource } from "./survey-archive.ts";

const SEGMENT_BYTES_MAX = 64 * 1024 * 1024;

/** Brings what a plan takes from the archive into data directories. */
export class ArchiveDownload {
  readonly #source: ArchiveSource | undefined;
  readonly #totalBytes: number;
  readonly #time: RestoreTime;
  #doneBytes = 0;

  /** `source` may be absent when there is nothing to download. */
  constructor(source: ArchiveSource | undefined, totalBytes: number, time: RestoreTime) {
    this.#source = source;
    this.#totalBytes = totalBytes;
    this.#time = time;
  }

  /** The snapshot of a coordinator with the groups of a backup. */
  async groups({ name, groups }: SurveyedBackup): Promise<Uint8Array> {
    if (groups !== undefined) return snapshotOfBackup(backupOfProgress(groups), this.#time.nowMs);
    const { store } = present(this.#source, "the store");
    return snapshotOfBackup(await readBackup(store, name, groupsBackupShape), this.#time.nowMs);
  }

  /** Makes the log of a new replica with its snapshot, unless an earlier run has done that. */
  async partition(
    { logs, directory }: Pick<StoppedDirectory, "logs" | "directory">,
    descriptor: GroupDescriptor,
    topic: TopicImage,
    archived: ArchivedPartition,
  ): Promise<void> {
    const { state, localOffset, downloadBytes } = archived;
    if (logs.group(descriptor.group) !== undefined) return this.#count(downloadBytes);
    const config = resolveTopicConfig(topic.config);
    const { segmentBytes, segmentMs, compaction, compressionDelayMs } = config;
    // A base that was inferred from names claims to be compacted, although an erasure may have made
    // it. With a clean offset, the key index would hide all but the last event of each key.
    const cleanOffset = compaction === undefined ? 0 : (state.base?.cleanOffset ?? 0);
    const filled = logs.copies.fill(descriptor, (copy) =>
      fillWithBatches(copy, {
        startOffset: localOffset,
        endOffset: state.endOffset,
        sizeBytes: archived.plainBytes ?? downloadBytes,
        runs: this.#runs(topic, archived),
        segment: {
          segmentBytes: Math.min(segmentBytes, SEGMENT_BYTES_MAX),
          segmentMs,
          smallSegmentMs: smallSegmentMsOf(config),
        },
        isCompressed: compressionDelayMs !== undefined,
        tombstonesRemovedBelow: Math.min(cleanOffset, state.endOffset),
        stateAt: (lastIndex) =>
          rebuiltSnapshot(descriptor.group, topic, {
            replayAfter: { index: lastIndex, nextOffset: state.endOffset },
            lastIndex,
            logStartOffset: localOffset,
            queueOffsetOf: (queue) => queueOffsetIn(archived, queue),
            savedQueues: archived.resumedQueues,
            archive: archived.isContinued ? state : undefined,
            // A restore to an earlier time may bring deleted records back.
            deleted: (state.deleted?.offset ?? 0) <= state.startOffset ? state.deleted : undefined,
          }),
      }),
    );
    await filled.catch((error: unknown) => {
      throw this.#withProgress(error, directory.path, `${topic.name}/${archived.partition}`);
    });
  }

  /** The log store names only the room for its next step, which is far less than the rest needs. */
  #withProgress(error: unknown, path: string, partition: string): unknown {
    if (!CodedError.is(error) || error.code !== "STORAGE_FULL") return error;
    const message =
      `${path} has no room for ${partition}, with ${formatBytes(this.#doneBytes)} of ` +
      `${formatBytes(this.#totalBytes)} downloaded. Enlarge the disk or free some space, and ` +
      "repeat the command, which keeps the finished partitions";
    return new CodedError(error.code, message, { cause: error, details: error.details });
  }

  async *#runs(topic: TopicImage, archived: ArchivedPartition): AsyncGenerator<BatchRun> {
    const { topicId, partition, state, localOffset } = archived;
    if (skipGap(state, localOffset) >= state.endOffset) return;
    const { store } = present(this.#source, "the store");
    const stored = new StoredPartition(store, { topicId, partition, generation: state.turn });
    const local = { ...state, startOffset: localOffset };
    const isRenewed = await idWindowIn(stored, local, topic, this.#time);
    for await (const { object, block, fromOffset } of downloadObjects(stored, local, topic.name)) {
      this.#count(object.sizeBytes);
      // The records of the last deduplication window count as stored now, so that every replica
      // knows their ids while the lost work is repeated.
      const renewedMs = isRenewed(object) ? this.#time.nowMs : 0;
      const { batches } = block.read(fromOffset);
      yield { batches, closedMs: Math.max(object.closedMs, renewedMs) };
    }
  }

  #count(bytes: number): void {
    if (bytes === 0) return;
    this.#doneBytes += bytes;
    this.#source?.onProgress?.({ unit: "bytes", done: this.#doneBytes, total: this.#totalBytes });
  }
}
