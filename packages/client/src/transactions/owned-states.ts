import { present } from "@stratalog/base";
import type { PartitionPosition } from "../groups/core/positions.ts";
import type { KeyDraft } from "./core/key-draft.ts";
import type { StateTable } from "./core/state-table.ts";
import { StatePartition, type StatesContext } from "./state-partition.ts";

/** How the states report to their transform. */
export interface LoadListener {
  readonly onLoaded: () => void;
  readonly onFailure: (error: unknown) => void;
}

/**
 * The states of the partitions that a transform has. They are loaded when a partition comes, and
 * dropped when it goes or its transaction fails. Invariant: the applied states of a loaded
 * partition are the result of exactly the records before its inputs' `passed` offsets.
 */
export class OwnedStates {
  /** The size of the changes that no transaction has taken. */
  changedBytes = 0;
  readonly #context: StatesContext;
  readonly #listener: LoadListener;
  readonly #partitions = new Map<number, StatePartition>();
  #loadingCount = 0;

  constructor(context: StatesContext, listener: LoadListener) {
    this.#context = context;
    this.#listener = listener;
    context.scope.onClose(() => {
      for (const each of this.#partitions.values()) each.drop();
    });
  }

  /** While it is, no handler may start. */
  get isLoading(): boolean {
    return this.#loadingCount > 0;
  }

  loaded(): readonly StatePartition[] {
    return [...this.#partitions.values()].filter(({ isLoaded }) => isLoaded);
  }

  /** The states of a partition whose records are being handled. */
  of({ partition }: { readonly partition: number }): StatePartition {
    return present(this.#partitions.get(partition), "a partition that has begun");
  }

  /** Undefined before the load, when a commit of the input's offset would hide a mismatch. */
  loadedFor(input: PartitionPosition): StatePartition | undefined {
    const own = this.#partitions.get(input.partition);
    return own?.isLoaded === true && own.inputs.includes(input) ? own : undefined;
  }

  /** Loads the states of new partitions, and frees those of lost ones. */
  followAssignment(): void {
    for (const each of this.#partitions.values()) if (each.isOutdated()) this.drop(each);
    for (const { partition } of this.#context.table.positions()) this.#open(partition);
  }

  /** Called before the first record of a partition, and again after each interruption of it. */
  begin({ partition }: PartitionPosition): void {
    const own = this.#open(partition);
    if (!own.isLoaded) return;
    own.states.dropPending();
    own.check();
  }

  /** Applies the changes of a record or an expiry. */
  apply(states: StateTable, draft: KeyDraft): void {
    const before = states.changedBytes;
    states.apply(draft);
    this.changedBytes += states.changedBytes - before;
  }

  /** Forgets the states of a partition. They are loaded again before its next record. */
  drop({ partition }: { readonly partition: number }): void {
    const own = this.#partitions.get(partition);
    if (own?.isLoaded === true) this.changedBytes -= own.states.changedBytes;
    own?.drop();
    this.#partitions.delete(partition);
  }

  #open(partition: number): StatePartition {
    const known = this.#partitions.get(partition);
    if (known !== undefined && !known.isOutdated()) return known;
    this.drop({ partition });
    const own = new StatePartition(this.#context, partition);
    this.#partitions.set(partition, own);
    this.#loadingCount++;
    void this.#load(own);
    return own;
  }

  /** After a failure handlers stay held, because they have no states. */
  async #load(own: StatePartition): Promise<void> {
    const { scope, clock } = this.#context;
    const { onLoaded, onFailure } = this.#listener;
    try {
      await scope.race(clock.checkedNowMs());
      await own.load().catch((error: unknown) => {
        if (!own.isDropped) throw error;
      });
      scope.check();
      if (!own.isDropped && own.isLoaded) own.check();
      else if (!own.isDropped) this.drop(own);
      // The member may have got the partition again meanwhile, and its records may be waiting.
      this.followAssignment();
    } catch (error) {
      if (!scope.isClosed) onFailure(error);
      return;
    }
    this.#loadingCount--;
    onLoaded();
  }
}
