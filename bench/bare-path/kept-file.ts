import { NodeFileSystem } from "@stratalog/log-store";
import type { FileHandle } from "@stratalog/log-store/testing";
import { crc32c } from "@stratalog/record-batch";

type Method = "write" | "appendUncached";

/** A file that grows: its bytes are checksummed, written once, and synced in groups. */
export class KeptFile {
  readonly #handle: FileHandle;
  readonly #method: Method;
  #position = 0;
  #waiting: { readonly parts: readonly Uint8Array[]; readonly onSynced: () => void }[] = [];
  #isRunning = false;

  private constructor(handle: FileHandle, method: Method) {
    this.#handle = handle;
    this.#method = method;
  }

  static async create(path: string, method: Method): Promise<KeptFile> {
    return new KeptFile(await new NodeFileSystem().open(path, "exclusive"), method);
  }

  append(parts: readonly Uint8Array[], onSynced: () => void): void {
    for (const part of parts) crc32c(part);
    this.#waiting.push({ parts, onSynced });
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) {
      const group = this.#waiting.splice(0);
      const parts = group.flatMap((one) => one.parts);
      await this.#handle[this.#method](parts, this.#position);
      await this.#handle.dataSync();
      for (const { length } of parts) this.#position += length;
      for (const { onSynced } of group) onSynced();
    }
    this.#isRunning = false;
  }
}
