import type { Timers } from "@stratalog/base";
import { MemoryObjectStore, type ObjectStore } from "@stratalog/object-store";
import { FlakyObjectStore, STORE_FAULTS } from "@stratalog/object-store/testing";
import type { SimKernel } from "../kernel/sim-kernel.ts";
import { SimNode } from "../kernel/sim-node.ts";
import { Dice } from "../kernel/dice.ts";

const TIMES = { latencyMs: 20, slowMs: 500, deadlineMs: 600, lateMs: 2_500, lateListingMs: 1_500 };
/** So long after its last fault the store may still apply a call. */
export const STORE_LAG_MS = TIMES.latencyMs + TIMES.slowMs + TIMES.deadlineMs + TIMES.lateMs;
const WEATHER_MS = 2_000;

/** Hears of each change of the stored objects. */
export interface StoreWatcher {
  onPut(name: string): void;
  onDeleted(name: string): void;
}

class WatchedStore extends MemoryObjectStore {
  watcher: StoreWatcher | undefined;

  override async put(...call: Parameters<ObjectStore["put"]>): Promise<void> {
    await super.put(...call);
    this.watcher?.onPut(call[0]);
  }

  override async delete(...call: Parameters<ObjectStore["delete"]>): Promise<void> {
    const isThere = this.objects.has(call[0]);
    await super.delete(...call);
    if (isThere) this.watcher?.onDeleted(call[0]);
  }
}

/** The object store of a run. It outlives every broker, and its faults come and go. */
export class SimStore {
  /** What is stored, without faults or delays. */
  readonly truth = new WatchedStore();
  readonly flaky: FlakyObjectStore;
  readonly #timers: Timers;
  readonly #dice: Dice;
  readonly #chance: number;
  #isOver = false;

  constructor(kernel: SimKernel, chance: number) {
    const node = new SimNode(kernel, 0);
    node.boot();
    this.#timers = node.timers;
    this.#dice = new Dice(kernel.random.fork("weather"));
    this.#chance = chance;
    this.flaky = new FlakyObjectStore(this.truth, {
      ...TIMES,
      timers: node.timers,
      random: node.random,
    });
  }

  start(): void {
    if (this.#isOver || this.#chance === 0) return;
    const dice = this.#dice;
    for (const fault of STORE_FAULTS) this.flaky.set(fault, dice.oneIn(2) ? this.#chance : 0);
    if (dice.oneIn(6)) this.flaky.set(dice.pick(STORE_FAULTS));
    this.#timers.after(dice.below(WEATHER_MS), () => this.start());
  }

  stop(): void {
    this.#isOver = true;
    this.flaky.heal();
  }
}

/** A store as one process sees it: a paused process hears late, and an ended one not at all. */
export class ProcessStore implements ObjectStore {
  readonly url = "simulated:";
  /** May become an empty store, as a directory does that is no longer mounted. */
  target: ObjectStore;
  readonly #node: SimNode;
  readonly #runNumber: number;
  readonly #checkChange: (change: "put" | "delete", name: string) => void;

  constructor(
    node: SimNode,
    target: ObjectStore,
    checkChange: (change: "put" | "delete", name: string) => void,
  ) {
    this.target = target;
    this.#node = node;
    this.#runNumber = node.runNumber;
    this.#checkChange = checkChange;
  }

  put(...call: Parameters<ObjectStore["put"]>) {
    this.#checkChange("put", call[0]);
    return this.#heard(this.target.put(...call));
  }

  get(...call: Parameters<ObjectStore["get"]>) {
    return this.#heard(this.target.get(...call));
  }

  list(...call: Parameters<ObjectStore["list"]>) {
    return this.#heard(this.target.list(...call));
  }

  delete(...call: Parameters<ObjectStore["delete"]>) {
    this.#checkChange("delete", call[0]);
    return this.#heard(this.target.delete(...call));
  }

  async close(): Promise<void> {}

  #heard<T>(answer: Promise<T>): Promise<T> {
    const node = this.#node;
    return new Promise((resolve) => {
      const hear = (): void => {
        if (node.runNumber === this.#runNumber) node.scheduleNow(() => resolve(answer));
      };
      answer.then(hear, hear);
    });
  }
}
