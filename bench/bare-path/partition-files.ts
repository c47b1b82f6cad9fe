import { join } from "node:path";
import { KeptFile } from "./kept-file.ts";

const FILE_COUNT = 1_000;
/** Of 256 KiB each: a broker's tail cache. */
const BEHIND_MESSAGES_MAX = 256;
const WRITERS = 4;

/**
 * The segments of a thousand partitions behind a write-ahead log. Each message goes whole to the
 * next file and is synced there, which is as much as a partition gets between two checkpoints.
 */
export class PartitionFiles {
  readonly #files: readonly KeptFile[];
  readonly #writers = Array.from({ length: WRITERS }, () => Promise.resolve());
  #count = 0;
  #behindCount = 0;

  private constructor(files: readonly KeptFile[]) {
    this.#files = files;
  }

  static async create(directory: string): Promise<PartitionFiles> {
    const create = (_: unknown, at: number) => KeptFile.create(join(directory, `${at}`), "write");
    return new PartitionFiles(await Promise.all(Array.from({ length: FILE_COUNT }, create)));
  }

  /** Writes in the background. `onTaken` waits for that only while the files are far behind. */
  append(parts: readonly Uint8Array[], onTaken: () => void): void {
    const file = this.#files[this.#count++ % FILE_COUNT];
    const isFarBehind = ++this.#behindCount > BEHIND_MESSAGES_MAX;
    if (!isFarBehind) onTaken();
    const write = async (): Promise<void> => {
      await this.#writers.shift();
      await new Promise<void>((resolve) => file?.append(parts, resolve));
      this.#behindCount--;
      if (isFarBehind) onTaken();
    };
    this.#writers.push(write());
  }
}
