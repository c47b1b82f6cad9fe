import { crc32c } from "@stratalog/record-batch";
import { alignUp } from "../../core/bytes.ts";
import {
  encodeWalBatchHeader,
  checksumSeed,
  WAL_ALIGNMENT_BYTES,
} from "../../core/wal-batch-header.ts";
import { batchBytes } from "../../core/wal-scan.ts";
import type { FileSystem } from "../../ports/file-system.ts";
import type { HandleCache } from "../files/handle-cache.ts";
import { BatchContent, type StoredBatch } from "./wal-reader.ts";

/** Destination of the copy: a file with a new file number. */
export interface TailCopyPlace {
  readonly fileSystem: FileSystem;
  readonly handles: HandleCache;
  readonly directory: string;
  readonly path: string;
  readonly fileNumber: number;
}

/**
 * Makes the last batches of the write-ahead log durable, before recovery cuts segments because of
 * them. A killed process may have left them only in the page cache, where a power cut would lose
 * them. They are copied to a new file, because syncing the old file does not help if an earlier
 * sync of it failed.
 */
export async function copyTail(
  place: TailCopyPlace,
  batches: readonly StoredBatch[],
): Promise<void> {
  const { fileSystem, handles, fileNumber } = place;
  const handle = await fileSystem.open(place.path, "exclusive");
  let position = 0;
  for (const batch of batches) {
    const content = await BatchContent.read(handles, batch, "records-and-payloads");
    const { table, payloads } = content;
    const tableCrc = crc32c(table, 0, table.length, checksumSeed(fileNumber));
    const header = encodeWalBatchHeader({ ...batch.header, fileNumber, tableCrc });
    await handle.write([header, table, payloads], position);
    position += alignUp(batchBytes(batch.header), WAL_ALIGNMENT_BYTES);
  }
  await handle.dataSync();
  await handle.close();
  await fileSystem.syncDirectory(place.directory);
}
