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
