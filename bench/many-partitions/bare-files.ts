import {
  closeSync,
  fdatasyncSync,
  fsyncSync,
  mkdirSync,
  openSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { NodeFileSystem } from "@stratalog/log-store";

/** As many as a checkpoint syncs at once. */
const WRITERS = 4;

/**
 * Processor time of the system calls alone that give a replica its files: a directory, its
 * description, and a synced segment with a synced name. No thread pool and no Raft take part.
 */
export function bareFilesMs(parent: string, replicaCount: number): number {
  const bytes = new Uint8Array(128);
  const before = process.cpuUsage();
  for (let replica = 0; replica < replicaCount; replica++) {
    const path = join(parent, `bare-${replica}`);
    mkdirSync(path);
    writeFileSync(join(path, "description"), bytes);
    const segment = openSync(join(path, "segment"), "wx");
    writeSync(segment, bytes);
    fdatasyncSync(segment);
    closeSync(segment);
    const directory = openSync(path, "r");
    fsyncSync(directory);
    closeSync(directory);
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / replicaCount;
}

/** The same calls as a broker has to make them: without blocking its event loop. */
export async function pooledFilesMs(parent: string, replicaCount: number): Promise<number> {
  const fileSystem = new NodeFileSystem();
  const replicas = Array.from({ length: replicaCount }).keys();
  const makeRest = async (): Promise<void> => {
    for (const replica of replicas) {
      const path = join(parent, `pooled-${replica}`);
      await fileSystem.makeDirectory(path);
      for (const name of ["description", "segment"]) {
        const file = await fileSystem.open(join(path, name), "exclusive");
        await file.write([new Uint8Array(128)], 0);
        if (name === "segment") await file.dataSync();
        await file.close();
      }
      await fileSystem.syncDirectory(path);
    }
  };
  const before = process.cpuUsage();
  await Promise.all(Array.from({ length: WRITERS }, makeRest));
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / replicaCount;
}
