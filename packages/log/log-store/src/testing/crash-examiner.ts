import { type KeyValueStore, SeededRandom, silentLogger } from "@stratalog/base";
import { ManualTime, type MemoryKeyValueStore } from "@stratalog/base/testing";
import { LogStore } from "../io/log-store.ts";
import type { FileCall, MemoryFileSystem } from "./memory-file-system.ts";

/** The data directory of crash tests. */
export const CRASH_DIRECTORY = "/data";
/** The examiner stops after this many failures. */
const FAILURES_MAX = 3;

/** Opens a log store with limits so small that the workload reaches all of them. */
export function openTightStore(
  fileSystem: MemoryFileSystem,
  keyValue: KeyValueStore,
  time: ManualTime,
): Promise<LogStore> {
  return LogStore.open({
    fileSystem,
    keyValue,
    clock: time,
    timers: time,
    logger: silentLogger,
    directory: CRASH_DIRECTORY,
    walFileBytes: 6 * 1024,
    walFilesMax: 2,
    walBypassBytes: 300,
    segmentBytes: 2 * 1024,
    indexIntervalBytes: 256,
    indexLagBytes: 256,
    tailCacheBytes: 16 * 1024,
    flushBytes: 600,
    openFilesMax: 4,
    copyCommitBytes: 2 * 1024,
    onFatal: (error) => {
      throw error;
    },
  });
}

/** Shows an observer the writes of the key-value store, before and after each. */
export class ObservedKeyValue implements KeyValueStore {
  readonly inner: MemoryKeyValueStore;
  observer: (() => Promise<void>) | undefined;

  constructor(inner: MemoryKeyValueStore) {
    this.inner = inner;
  }
  get: KeyValueStore["get"] = (key) => this.inner.get(key);
  entries: KeyValueStore["entries"] = (range) => this.inner.entries(range);
  write: KeyValueStore["write"] = async (changes, options) => {
    await this.observer?.();
    await this.inner.write(changes, options);
    await this.observer?.();
  };
  purge: KeyValueStore["purge"] = () => this.inner.purge();
  close: KeyValueStore["close"] = () => this.inner.close();
}

/** The storage that outlives a crash. */
export interface CrashMachine {
  readonly fileSystem: MemoryFileSystem;
  readonly keyValue: MemoryKeyValueStore;
}

/** How often the expensive kinds of crashes are tried: at every n-th point. */
export interface CrashDensity {
  /** The process is killed and restarted, and then the power fails. */
  readonly killEvery: number;
  /** A sync of a file or directory fails, the process is restarted, and then the power fails. */
  readonly failedSyncEvery: number;
  /** The power fails at every n-th call of a recovery. */
  readonly nestedEvery: number;
}

/** Number of recovered states of each kind. */
export interface CrashTally {
  powerCuts: number;
  kills: number;
  killThenCut: number;
  failedSyncs: number;
  failedSyncThenCut: number;
  failedDirectorySyncs: number;
  failedDirectorySyncThenCut: number;
}

/** Rejects unless a recovered store is what the moment of its crash allows. */
export type Expectation = (recovered: {
  readonly store: LogStore;
  readonly keyValue: KeyValueStore;
  readonly fileSystem: MemoryFileSystem;
}) => Promise<void>;

type Kind = keyof CrashTally;

interface Crash {
  readonly name: string;
  readonly machine: CrashMachine;
  readonly kind: Kind;
  /** The kind of power cut during its recovery; undefined for none. */
  readonly nested?: Kind;
}

/** Crashes a machine in several ways, recovers and compares; collects the failures. */
export class CrashExaminer {
  readonly #expectNow: () => Expectation;
  readonly #random: SeededRandom;
  readonly #density: CrashDensity;
  readonly #syncs = { dataSync: 0, syncDirectory: 0 };
  readonly failures: string[] = [];
  readonly tally: CrashTally = {
    powerCuts: 0,
    kills: 0,
    killThenCut: 0,
    failedSyncs: 0,
    failedSyncThenCut: 0,
    failedDirectorySyncs: 0,
    failedDirectorySyncThenCut: 0,
  };

  constructor(expectNow: () => Expectation, seed: number, density: CrashDensity) {
    this.#expectNow = expectNow;
    this.#random = new SeededRandom(seed);
    this.#density = density;
  }

  /** Number of recovered and compared states. */
  get states(): number {
    return Object.values(this.tally).reduce((sum: number, count: number) => sum + count, 0);
  }

  /** Tries every kind of crash before a call. */
  async examine(live: CrashMachine, point: number, call?: FileCall): Promise<void> {
    const expectation = this.#expectNow();
    // All images are copied before the first await, because the workload may continue meanwhile.
    for (const crash of this.#crashes(live, point, call)) await this.#recover(crash, expectation);
  }

  #crashes(live: CrashMachine, point: number, call: FileCall | undefined): readonly Crash[] {
    const crashes: Crash[] = [];
    const machine = (fileSystem: MemoryFileSystem): CrashMachine => {
      return { fileSystem, keyValue: live.keyValue.image() };
    };
    for (const keep of [[0, 1, 0.5][point % 3] ?? 0, 0.7]) {
      const cut = live.fileSystem.afterPowerCut({ random: this.#random, keep });
      const name = `cut at ${point}, keeping ${keep}`;
      crashes.push({ name, machine: machine(cut), kind: "powerCuts" });
    }
    if (point % this.#density.killEvery === 0) {
      const killed = machine(live.fileSystem.afterKill());
      crashes.push({
        name: `kill at ${point}`,
        machine: killed,
        kind: "kills",
        nested: "killThenCut",
      });
    }
    if (call?.operation !== "dataSync" && call?.operation !== "syncDirectory") return crashes;
    if (this.#syncs[call.operation]++ % this.#density.failedSyncEvery !== 0) return crashes;
    const failed = live.fileSystem.afterKill();
    failed.failSync(call.path);
    const kinds =
      call.operation === "dataSync"
        ? ({ kind: "failedSyncs", nested: "failedSyncThenCut" } as const)
        : ({ kind: "failedDirectorySyncs", nested: "failedDirectorySyncThenCut" } as const);
    const name = `failed sync of ${call.path} at ${point}`;
    crashes.push({ name, machine: machine(failed), ...kinds });
    return crashes;
  }

  async #recover(crash: Crash, expectation: Expectation): Promise<void> {
    if (this.failures.length > FAILURES_MAX) return;
    const { machine, name, nested } = crash;
    const keyValue = new ObservedKeyValue(machine.keyValue);
    const again: Crash[] = [];
    let calls = 0;
    const cutNow = (kind: Kind, keep: number): void => {
      const fileSystem = machine.fileSystem.afterPowerCut({ random: this.#random, keep });
      const image = { fileSystem, keyValue: machine.keyValue.image() };
      again.push({ name: `${name}, cut at call ${calls}`, machine: image, kind });
    };
    if (nested !== undefined) {
      const observe = (): Promise<void> => {
        const isChosen = calls++ % this.#density.nestedEvery === 0;
        if (isChosen) cutNow(nested, this.#random.below(3) / 2);
        return Promise.resolve();
      };
      machine.fileSystem.observer = observe;
      keyValue.observer = observe;
    }
    this.tally[crash.kind]++;
    try {
      const store = await openTightStore(machine.fileSystem, keyValue, new ManualTime());
      machine.fileSystem.observer = undefined;
      keyValue.observer = undefined;
      const damage = store.groups().flatMap(({ reason }) => reason ?? []);
      // A crash must never result in reported damage.
      if (damage.length > 0) this.failures.push(`${name}: damaged: ${damage.join()}`);
      else await expectation({ store, keyValue, fileSystem: machine.fileSystem });
    } catch (error) {
      this.failures.push(`${name}: ${String(error)}`);
    }
    if (nested === undefined) return;
    cutNow(nested, 0);
    for (const each of again) await this.#recover(each, expectation);
  }
}
