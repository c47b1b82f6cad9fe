import { randomBytes } from "node:crypto";
import { mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import { NodeFileSystem } from "@stratalog/log-store";
import { secondsOf } from "./cost.ts";

const REPLICAS = 3;
const WRITERS = 12;
/** Both favour the bare program: brokers commit less at once, and flush sooner. */
const COMMIT_BYTES = 4 * 1024 * 1024;
const FLUSH_BYTES = 128 * 1024;
const WAL_BYTES = 64 * 1024 * 1024;
const BYTES = randomBytes(COMMIT_BYTES);
const fileSystem = new NodeFileSystem();

export interface BareLoad {
  readonly partitions: number;
  readonly batchBytes: number;
  readonly totalBytes: number;
}

/** once: each batch is synced in its partition's file. twice: in a shared log, and copied later. */
type Way = "once" | "twice";

/**
 * Bytes per second that the disk alone makes durable on three replicas with a file per partition.
 * There is no client, network, checksum or Raft. The files stay in `parent`, because freeing them
 * would slow the next measurement.
 */
export async function bareDiskRate(parent: string, way: Way, load: BareLoad): Promise<number> {
  const replicas = await Promise.all(
    Array.from({ length: REPLICAS }, () => prepareReplica(parent, way, load)),
  );
  return load.totalBytes / (await secondsOf(() => Promise.all(replicas.map((write) => write()))));
}

/** Makes the files, and returns the work to be timed. */
async function prepareReplica(parent: string, way: Way, load: BareLoad) {
  const { partitions, batchBytes, totalBytes } = load;
  const directory = await mkdtemp(join(parent, "bare-"));
  const wal = await fileSystem.open(join(directory, "wal"), "exclusive", "synced");
  const writeWal = async (sizeBytes: number): Promise<void> => {
    if (way === "once") return;
    for (let at = 0; at < sizeBytes; at += COMMIT_BYTES) {
      await wal.appendUncached([BYTES], at % WAL_BYTES);
    }
  };
  const open = (_: unknown, at: number) => fileSystem.open(join(directory, `${at}`), "exclusive");
  const files = (await Promise.all(Array.from({ length: partitions }, open))).values();
  const stepBytes = way === "once" ? batchBytes : FLUSH_BYTES;
  const fileBytes = Math.ceil(totalBytes / partitions);
  const writeFiles = async (): Promise<void> => {
    for (const file of files) {
      for (let at = 0; at < fileBytes; at += stepBytes) {
        await file.write([BYTES.subarray(0, Math.min(stepBytes, fileBytes - at))], at);
        if (way === "once" || at + stepBytes >= fileBytes) await file.dataSync();
      }
      await file.close();
    }
  };
  await writeWal(WAL_BYTES);
  return async (): Promise<void> => {
    await Promise.all([writeWal(totalBytes), ...Array.from({ length: WRITERS }, writeFiles)]);
    await wal.close();
  };
}
