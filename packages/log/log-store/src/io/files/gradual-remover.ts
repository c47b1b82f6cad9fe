import { setTimeout as delay } from "node:timers/promises";
import { Semaphore } from "@stratalog/base";

const STEP_BYTES = 2 * 1024 * 1024;
const PAUSE_MS = 2;
/** With more files waiting, their space matters more than a stall. */
const WAITING_MAX = 64;

/** An open file whose name was removed. */
interface UnlinkedFile {
  stat(): Promise<{ readonly size: number; readonly nlink: number }>;
  truncate(sizeBytes: number): Promise<void>;
  close(): Promise<void>;
}

/**
 * Frees the space of removed files in small steps. A disk that discards a gigabyte at once holds up
 * every sync for half a second. The end of the process frees the rest.
 */
export class GradualRemover {
  readonly #serial = new Semaphore(1);
  #waitingCount = 0;

  /** Shrinks the file and closes it. Never rejects: nothing depends on its bytes any more. */
  async free(file: UnlinkedFile): Promise<void> {
    this.#waitingCount++;
    await this.#serial.run(() => this.#shrink(file)).catch(() => {});
    await file.close().catch(() => {});
    this.#waitingCount--;
  }

  async #shrink(file: UnlinkedFile): Promise<void> {
    const { size, nlink } = await file.stat();
    // A backup may have another link to the same bytes.
    if (nlink > 0) return;
    for (let left = size - STEP_BYTES; left > 0; left -= STEP_BYTES) {
      if (this.#waitingCount > WAITING_MAX) return;
      await file.truncate(left);
      await delay(PAUSE_MS, undefined, { ref: false });
    }
  }
}
