import { FileSystemError } from "@stratalog/log-store";
import type { FileCall } from "../../../../packages/log/log-store/src/testing/memory-file-system.ts";
import type { World } from "../runner/world.ts";
import { DATA_DIRECTORY, type SimulatedMachine } from "../simulated-machine.ts";
import type { Outages } from "./outages.ts";

/** What happens to the files of a key index, by file operation. */
export const INDEX_STEPS: Readonly<Record<string, string>> = {
  read: "run read",
  rename: "run written",
  remove: "run removed",
};
/** Only compaction, compression, erasure and repairs write such files. */
const REWRITTEN_FILE = /\d-\d+\.seg$/;
/** The file operation with which a piece of work begins, and about how many it has. */
const WORK = {
  "a repair": { operation: "write", path: REWRITTEN_FILE, callCount: 40 },
  "a rewrite": { operation: "write", path: REWRITTEN_FILE, callCount: 80 },
  "a compression": { operation: "write", path: REWRITTEN_FILE, callCount: 30 },
  "a purge of the WAL": { operation: "remove", path: /\.wal$/, callCount: 20 },
  "a confirmation": { operation: "list", path: /\d+-\d+$/, callCount: 6 },
};
const LATENCY_MS_MAX = 4;
const STALL_MS_MAX = 3_000;

/** The faults at single file operations. Some take time, so that other things happen meanwhile. */
export class Disks {
  readonly #world: World;
  readonly #outages: Outages;
  readonly #mayCrash: () => boolean;
  readonly #fullUntilMs = new Map<number, number>();
  readonly #slow = new Set<number>();
  readonly #traps = new Map<number, (call: FileCall) => void>();

  constructor(world: World, outages: Outages, mayCrash: () => boolean) {
    this.#world = world;
    this.#outages = outages;
    this.#mayCrash = mayCrash;
    const { onLaunch } = world.cluster;
    world.cluster.onLaunch = (machine, disk) => {
      onLaunch?.(machine, disk);
      this.#traps.delete(machine.id);
      disk.fileSystem.observer = (call) =>
        world.isStormy ? this.#onCall(machine, call) : undefined;
    };
  }

  slowDown(id: number): void {
    this.#slow.add(id);
  }

  /** Ends a broker at one of the file operations of its next such work. */
  crashIn(work: keyof typeof WORK, id: number): void {
    const { coverage, dice } = this.#world;
    const first = WORK[work];
    let [left, hasBegun] = [1 + dice.below(first.callCount), false];
    this.#traps.set(id, ({ operation, path }) => {
      hasBegun ||= operation === first.operation && first.path.test(path);
      if (!hasBegun) return;
      if (--left === 0 && this.#mayCrash()) {
        coverage.add(`crash in ${work}`);
        if (dice.oneIn(4)) this.#outages.kill(id);
        else this.#outages.crash(id);
      }
      // The old file must not go too early, so the operation after its removal is a likely choice.
      const isRemoval = operation === "remove" && path.endsWith(".seg");
      if (isRemoval && left > 0) left = dice.pick([1, 1, left]);
    });
  }

  /** No run can be written for a while, though the log goes on. */
  stallIndex(id: number): void {
    this.#fullUntilMs.set(id, this.#world.nowMs + this.#world.dice.below(STALL_MS_MAX));
  }

  /** Deletes all indexes of a broker that is down. */
  async deleteIndexes(id: number): Promise<void> {
    const { fileSystem } = this.#world.cluster.diskOf(id);
    if (![...fileSystem.files().keys()].some((path) => path.endsWith(".run"))) return;
    await fileSystem.removeDirectory(`${DATA_DIRECTORY}/indexes`);
    this.#world.coverage.add("index deleted");
  }

  /** Flips a bit of a run, mostly among its postings. */
  damageIndex(id: number): void {
    const { cluster, dice } = this.#world;
    const { fileSystem } = cluster.diskOf(id);
    const runs = [...fileSystem.files()].filter(([path, { length }]) => {
      return path.endsWith(".run") && length > 0;
    });
    if (runs.length === 0) return;
    const [path, bytes] = dice.pick(runs);
    const at = dice.oneIn(3) ? bytes.length - 1 - dice.below(60) : dice.below(60);
    fileSystem.damage(path, at, Uint8Array.of((bytes[at] ?? 0) ^ (1 << dice.below(8))));
  }

  #onCall({ id, node }: SimulatedMachine, call: FileCall): Promise<void> | undefined {
    const { operation, path } = call;
    const { coverage, dice, nowMs } = this.#world;
    const after = (delayMs: number) =>
      new Promise<void>((resolve) => node.schedule(delayMs, resolve));
    this.#traps.get(id)?.(call);
    if (this.#slow.has(id) && dice.oneIn(4)) return after(dice.pick([1, 5, 40]));
    if (!path.includes("/indexes/")) return undefined;
    if (operation === "write" && nowMs < (this.#fullUntilMs.get(id) ?? 0)) {
      throw new FileSystemError("ENOSPC", operation, path);
    }
    const name = INDEX_STEPS[operation];
    if (name === undefined) return undefined;
    coverage.add(name);
    this.#world.step({ name, brokers: [id] });
    return after(dice.below(10 * LATENCY_MS_MAX) / 10);
  }
}
