import { FileSystemError } from "@stratalog/log-store";
import { DATA_DIRECTORY, type SimulatedMachine } from "../simulated-machine.ts";
import type { World } from "../runner/world.ts";

/** What happens to the files of an index. */
export const FILE_STEPS = ["run read", "run written", "run removed"] as const;
type FileStep = (typeof FILE_STEPS)[number];
type Count = (what: FileStep | "index deleted") => void;

const STEP_OF: Readonly<Record<string, FileStep>> = {
  read: "run read",
  rename: "run written",
  remove: "run removed",
};
const LATENCY_MS_MAX = 4;
const STALL_MS_MAX = 3_000;

/** The files of the indexes take time, so that other things happen meanwhile. They also fail. */
export class IndexDisks {
  readonly #world: World;
  readonly #count: Count;
  readonly #fullUntilMs = new Map<number, number>();

  constructor(world: World, count: Count) {
    this.#count = count;
    this.#world = world;
    world.cluster.onLaunch = ({ id, node }, { fileSystem }) => {
      fileSystem.observer = ({ operation, path }) => {
        if (!world.isStormy || !path.includes("/indexes/")) return undefined;
        if (operation === "write" && world.nowMs < (this.#fullUntilMs.get(id) ?? 0)) {
          throw new FileSystemError("ENOSPC", operation, path);
        }
        const name = STEP_OF[operation];
        if (name === undefined) return undefined;
        count(name);
        world.step({ name, brokers: [id] });
        const delayMs = world.dice.below(10 * LATENCY_MS_MAX) / 10;
        return new Promise((resolve) => {
          node.schedule(delayMs, resolve);
        });
      };
    };
  }

  /** No run can be written for a while, though the log goes on. */
  stall({ id }: SimulatedMachine): void {
    this.#fullUntilMs.set(id, this.#world.nowMs + this.#world.dice.below(STALL_MS_MAX));
  }

  /** Deletes all indexes of a broker that is down. */
  async delete(id: number): Promise<void> {
    const { fileSystem } = this.#world.cluster.diskOf(id);
    if (![...fileSystem.files().keys()].some((path) => path.endsWith(".run"))) return;
    await fileSystem.removeDirectory(`${DATA_DIRECTORY}/indexes`);
    this.#count("index deleted");
  }

  /** Flips a bit of a run, mostly among its postings. */
  damage({ id }: SimulatedMachine): void {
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
}
