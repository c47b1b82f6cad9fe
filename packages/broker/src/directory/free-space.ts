import { afterPeriod, type Timer, type Timers } from "@stratalog/base";
import type { FileSystem } from "@stratalog/log-store";

const CHECK_INTERVAL_MS = 5_000;

/**
 * Free bytes of the disk that holds a directory, for metrics. It polls in the background, so that a
 * scrape never waits for a disk that does not answer.
 */
export class FreeSpace {
  readonly #fileSystem: Pick<FileSystem, "space">;
  readonly #directory: string;
  readonly #timers: Timers;
  #bytes = Number.NaN;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: {
    readonly fileSystem: Pick<FileSystem, "space">;
    readonly directory: string;
    readonly timers: Timers;
  }) {
    this.#fileSystem = options.fileSystem;
    this.#directory = options.directory;
    this.#timers = options.timers;
    void this.#measure();
  }

  /** NaN while unknown. */
  get bytes(): number {
    return this.#bytes;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #measure(): Promise<void> {
    try {
      this.#bytes = (await this.#fileSystem.space(this.#directory)).freeBytes;
    } catch {
      // The check of the disk reserve meets the same error and logs it.
      this.#bytes = Number.NaN;
    }
    if (this.#isStopped) return;
    this.#timer = afterPeriod(this.#timers, CHECK_INTERVAL_MS, () => void this.#measure());
  }
}
