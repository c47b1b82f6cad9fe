import type { KeyValueStore } from "@stratalog/base";
import { MemoryKeyValueStore } from "@stratalog/base/testing";
import type { Environment } from "@stratalog/broker";
import { MemoryFileSystem } from "@stratalog/log-store/testing";

/** The storage of a broker, which survives its restarts. */
export interface TestDisk {
  readonly fileSystem: Environment["fileSystem"];
  openKeyValueStore(directory: string): Promise<KeyValueStore>;
  /**
   * Cuts a killed broker off: its later calls never return. Resolves with the disk for the next
   * run, which holds everything that was written.
   */
  cutOff(): Promise<TestDisk>;
}

/** A disk in memory. */
export class MemoryDisk implements TestDisk {
  readonly fileSystem: MemoryFileSystem;
  readonly #stores: Map<string, MemoryKeyValueStore>;

  constructor(
    fileSystem = new MemoryFileSystem(),
    stores = new Map<string, MemoryKeyValueStore>(),
  ) {
    this.fileSystem = fileSystem;
    this.#stores = stores;
  }

  openKeyValueStore(directory: string): Promise<KeyValueStore> {
    const known = this.#stores.get(directory);
    // A closed store cannot be opened again, so the next run gets a copy, unsynced writes included.
    const store = known?.image(known.unsyncedCount) ?? new MemoryKeyValueStore();
    this.#stores.set(directory, store);
    return Promise.resolve(store);
  }

  cutOff(): Promise<TestDisk> {
    const stores = new Map<string, MemoryKeyValueStore>();
    for (const [directory, store] of this.#stores) {
      stores.set(directory, store.image(store.unsyncedCount));
    }
    const next = new MemoryDisk(this.fileSystem.afterKill(), stores);
    this.fileSystem.die();
    return Promise.resolve(next);
  }
}

/** A temporary directory of the machine. */
export class DirectoryDisk implements TestDisk {
  readonly fileSystem: Environment["fileSystem"];
  readonly #real: Pick<Environment, "fileSystem" | "openKeyValueStore">;
  /** Files and stores, for `cutOff` to close. */
  readonly #opened = new Set<{ close(): Promise<void> }>();
  readonly #runningCalls = new Set<Promise<unknown>>();
  #isCutOff = false;

  constructor(real: Pick<Environment, "fileSystem" | "openKeyValueStore">) {
    this.#real = real;
    this.fileSystem = this.#untilCutOff(real.fileSystem);
  }

  openKeyValueStore(directory: string): Promise<KeyValueStore> {
    if (this.#isCutOff) return new Promise(() => {});
    return this.#track(this.#real.openKeyValueStore(directory).then((store) => this.#keep(store)));
  }

  async cutOff(): Promise<TestDisk> {
    this.#isCutOff = true;
    // A running call may still open a file, or take the lock that the next run needs.
    await Promise.allSettled(this.#runningCalls);
    // A handle that is closed already rejects.
    await Promise.allSettled([...this.#opened].map((each) => each.close()));
    return new DirectoryDisk(this.#real);
  }

  /** Wraps an object so that its calls never return once the disk is cut off. */
  #untilCutOff<T extends object>(target: T): T {
    return new Proxy(target, {
      get: (real, name) => {
        const value: unknown = Reflect.get(real, name, real);
        if (typeof value !== "function") return value;
        return (...args: readonly unknown[]): unknown => {
          if (this.#isCutOff) return new Promise(() => {});
          const result: unknown = Reflect.apply(value, real, args);
          if (!(result instanceof Promise)) return result;
          return this.#track(result.then((each) => this.#wrapFile(each)));
        };
      },
    });
  }

  /** If a call's result is an open file, wraps it too and keeps it for `cutOff` to close. */
  #wrapFile(value: unknown): unknown {
    if (typeof value !== "object" || value === null || !("dataSync" in value)) return value;
    // Only a file handle has `dataSync`.
    return this.#keep(value as unknown as { close(): Promise<void> });
  }

  #keep<T extends { close(): Promise<void> }>(opened: T): T {
    this.#opened.add(opened);
    return this.#untilCutOff(opened);
  }

  /** Makes `cutOff` wait for a call, and withholds a result that comes after the cut. */
  async #track<T>(call: Promise<T>): Promise<T> {
    this.#runningCalls.add(call);
    const result = await call.finally(() => this.#runningCalls.delete(call));
    return this.#isCutOff ? new Promise(() => {}) : result;
  }
}
