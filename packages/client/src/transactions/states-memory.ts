import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { fullHeap } from "../runtime/full-heap.ts";
import type { StateRecord, StateTable } from "./core/state-table.ts";

const MIB = 2 ** 20;
/** A load looks at the heap whenever its states have grown by this much. */
const CHECK_BYTES = MIB / 4;
/** The log names a load that takes longer. */
const LONG_LOAD_MS = 5_000;

/** The partition whose states are loaded. Its signal aborts when they are dropped. */
interface LoadedPlace {
  readonly partition: number;
  readonly signal: AbortSignal;
}

/**
 * Watches the states of one transform as they are loaded and as they grow. Without it a long load
 * would look like a hang, and V8 would abort the process without a word about the states.
 */
export class StatesMemory {
  readonly #cluster: Pick<Cluster, "environment" | "waits">;
  readonly #topic: string;
  /** By partition, with those that are still being loaded. */
  readonly #tables = new Map<number, StateTable>();
  /** It ends the other loads too, which would fill the rest of the heap before it is reported. */
  #failure: CodedError | undefined;

  constructor(cluster: Pick<Cluster, "environment" | "waits">, topic: string) {
    this.#cluster = cluster;
    this.#topic = topic;
  }

  /** Lets `read` fill a table. Rejects as `check` throws. */
  async load<Result>(
    { partition, signal }: LoadedPlace,
    table: StateTable,
    read: (into: Pick<StateTable, "load">) => Promise<Result>,
  ): Promise<Result> {
    const { clock, timers } = this.#cluster.environment;
    signal.throwIfAborted();
    this.#tables.set(partition, table);
    const startMs = clock.monotonicMs();
    const report = (): void => {
      const what = `no handler runs until ${this.#describe()} are loaded`;
      this.#cluster.waits.note(`states in ${this.#topic}`, what, startMs);
      timer = timers.after(LONG_LOAD_MS, report);
    };
    let timer = timers.after(LONG_LOAD_MS, report);
    let checkedBytes = 0;
    const load = (record: StateRecord): void => {
      table.load(record);
      if (table.sizeBytes < checkedBytes + CHECK_BYTES) return;
      checkedBytes = table.sizeBytes;
      this.check();
    };
    try {
      return await read({ load });
    } finally {
      timer.cancel();
    }
  }

  forget(partition: number): void {
    this.#tables.delete(partition);
    this.#failure = undefined;
  }

  /** Throws INVALID_CONFIG if the heap is nearly full, and the states are a good part of it. */
  check(): void {
    this.#failure ??= this.#overflow();
    if (this.#failure !== undefined) throw this.#failure;
  }

  #overflow(): CodedError | undefined {
    const heap = fullHeap(this.#sizeBytes());
    if (heap === undefined) return undefined;
    const message =
      `${this.#describe()} do not fit into memory: ${mib(heap.liveBytes)} of the heap's ` +
      `${mib(heap.limitBytes)} are in use. Raise --max-old-space-size of Node. The first instance ` +
      "to start gets all partitions, so each needs room for all states";
    return new CodedError("INVALID_CONFIG", message, { details: { topic: this.#topic } });
  }

  #sizeBytes(): number {
    return this.#tables.values().reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  #describe(): string {
    const numbers = [...this.#tables.keys()].toSorted((a, b) => a - b);
    const partitions = `partition${numbers.length === 1 ? "" : "s"} ${numbers.join(", ")}`;
    return `the states in topic ${this.#topic} (${partitions}; ${mib(this.#sizeBytes())} so far)`;
  }
}

const mib = (sizeBytes: number): string => `${Math.round(sizeBytes / MIB)} MiB`;
