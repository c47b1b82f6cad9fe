import { CodedError, type Logger } from "@stratalog/base";
import { walFileName } from "../../core/file-names.ts";
import { type FileSystem, isUnreadable } from "../../ports/file-system.ts";
import { WalFiles } from "./wal-files.ts";
import { findBatches, type StoredBatch } from "./wal-reader.ts";

/** The WAL files and batches that a start finds. */
export interface FoundWal {
  /** Numbers of the files, ascending. */
  readonly fileNumbers: readonly number[];
  readonly batches: readonly StoredBatch[];
}

/**
 * Reads all files of the WAL. Recovery needs the batches from number `replayFrom` on; the
 * checkpoint and each batch header record that number, and the highest counts. An unreadable file
 * with only older batches is renamed. Any other unreadable file rejects with STORAGE_DAMAGED.
 */
export async function searchWal(
  place: { readonly fileSystem: FileSystem; readonly directory: string; readonly logger: Logger },
  checkpointedReplayFrom: number,
): Promise<FoundWal> {
  const { fileSystem, directory, logger } = place;
  const fileNumbers: number[] = [];
  const unreadable: number[] = [];
  const batches: StoredBatch[] = [];
  for (const fileNumber of await WalFiles.listFileNumbers(fileSystem, directory)) {
    try {
      const found = await findBatches(
        fileSystem,
        `${directory}/${walFileName(fileNumber)}`,
        fileNumber,
      );
      // Not one `push` with spread arguments: a file may have more small batches than a call may
      // have arguments.
      for (const batch of found) batches.push(batch);
      fileNumbers.push(fileNumber);
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      unreadable.push(fileNumber);
    }
  }
  let replayFrom = checkpointedReplayFrom;
  for (const { header } of batches) replayFrom = Math.max(replayFrom, header.replayFrom);
  for (const fileNumber of unreadable) {
    const path = `${directory}/${walFileName(fileNumber)}`;
    // Batch numbers ascend from file to file. If a later file has a batch at or below `replayFrom`,
    // all batches of this file are below it.
    const isOld = batches.some(
      ({ header }) => header.fileNumber > fileNumber && header.batch <= replayFrom,
    );
    if (!isOld) throw needed(path);
    logger.warn(
      { path },
      "the disk cannot read an old file of the write-ahead log, which recovery does not need: it is renamed",
    );
    await fileSystem.rename(path, `${path}.damaged`);
  }
  return { fileNumbers, batches };
}

function needed(path: string): CodedError {
  return new CodedError(
    "STORAGE_DAMAGED",
    `the disk cannot read ${path}, which may have records that are nowhere else on this broker; ` +
      "put the file on a disk that can, or replace this broker",
    { details: { file: path } },
  );
}
