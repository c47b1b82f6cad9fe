import { basisIn, basisText, CodedError, present } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { isOutage, OUTAGE_PAUSE_MS } from "../connection/retry-until.ts";
import type { Origin } from "../core/origin.ts";
import type { ConsumerSettings } from "../groups/consumer-options.ts";
import type { PartitionPosition } from "../groups/core/positions.ts";
import type { PartitionTable } from "../groups/partition-table.ts";
import type { Scope } from "../runtime/scope.ts";
import type { GroupsInFront } from "./core/groups-in-front.ts";
import { notesIn, type OffsetNotes } from "./core/offset-notes.ts";
import type { StateTable } from "./core/state-table.ts";
import { GROWN, soughtBack, staleStates } from "./core/states-basis.ts";
import { sumOf, topicIdOf } from "./core/states-verdict.ts";
import type { DeadlineClock } from "./deadline-clock.ts";
import { type LoadedStates, loadCheckedStates } from "./state-loader.ts";
import { type StateOutput, stateOutputs } from "./state-records.ts";
import type { StatesMemory } from "./states-memory.ts";

const INPUTS_POLL_MS = 50;

/** What the partitions of a transform with states have in common. */
export interface StatesContext {
  readonly cluster: Cluster;
  /** Closes when the transform ends. */
  readonly scope: Scope;
  readonly table: PartitionTable;
  readonly group: string;
  readonly inputTopics: readonly string[];
  readonly topic: string;
  readonly idleMs: number | undefined;
  readonly clock: DeadlineClock;
  readonly memory: StatesMemory;
  readonly inFront: GroupsInFront;
  readonly from: ConsumerSettings["from"];
  /** How long the group may take to give this member the same partition of every input. */
  readonly rebalanceTimeoutMs: number;
  /** Resolves when all records that are done have been committed or taken back. */
  readonly flush: () => Promise<void>;
}

/** The states of one partition number, from their load until they are dropped. */
export class StatePartition {
  readonly partition: number;
  /** That partition of each input topic, once this member has them all. */
  inputs: readonly PartitionPosition[] = [];
  /** Whether the states depend on the offsets, so that those must not go back any more. */
  hasBegun = false;
  /** As the last commit has stored them. */
  notes: OffsetNotes = notesIn("");
  readonly #context: StatesContext;
  readonly #dropped = new AbortController();
  #loaded: LoadedStates | undefined;
  /** The sum of the offsets with which the last change was taken. */
  #changedAt = 0;

  constructor(context: StatesContext, partition: number) {
    this.#context = context;
    this.partition = partition;
  }

  get isLoaded(): boolean {
    return this.#loaded !== undefined;
  }

  get isDropped(): boolean {
    return this.#dropped.signal.aborted;
  }

  /** Aborts when the states are dropped. */
  get signal(): AbortSignal {
    return this.#dropped.signal;
  }

  /** Whether none of its inputs is paused, or is being handed over. */
  get isActive(): boolean {
    return this.inputs.every((input) => this.#context.table.isActive(input));
  }

  /**
   * Whether the member has lost the inputs since the load began, so that another may have changed
   * the states. Throws if it has lost only some, although a member gives them up together.
   */
  isOutdated(): boolean {
    const lost = this.inputs.filter((input) => this.#context.table.get(input) !== input);
    if (lost.length > 0 && lost.length < this.inputs.length) throw this.#inputsApart();
    return lost.length > 0;
  }

  get states(): StateTable {
    return present(this.#loaded, "handlers wait for their states").table;
  }

  /** The origin of the topic that the states were loaded from, and its number of partitions. */
  get source(): { readonly states: Origin; readonly partitionCount: number } {
    return present(this.#loaded?.bases[0], "handlers wait for their states");
  }

  /** Loads the states, through any outage. Ends without them if the partition goes meanwhile. */
  async load(): Promise<void> {
    const { cluster, scope, flush } = this.#context;
    const { signal } = this.#dropped;
    // The topic must have this member's own changes first.
    await scope.race(flush(), signal);
    await this.#awaitInputs();
    while (this.inputs.length > 0 && !this.isOutdated() && this.#loaded === undefined) {
      try {
        const { partition, inputs } = this;
        this.#loaded = await loadCheckedStates(
          cluster,
          { ...this.#context, partition, inputs },
          signal,
        );
      } catch (error) {
        // The partition's next owner may have committed since.
        if (this.isOutdated()) return;
        if (!isOutage(error)) throw error;
      }
      if (this.#loaded === undefined) await scope.sleep(OUTAGE_PAUSE_MS, signal);
    }
    if (this.#loaded !== undefined) this.#begin(this.#loaded);
  }

  drop(): void {
    this.#dropped.abort();
    this.#context.memory.forget(this.partition);
  }

  /** Throws if records would be repeated, or if keys have moved. */
  check(): void {
    const { table, topic } = this.#context;
    const place = { topic, partition: this.partition };
    for (const [at, input] of this.inputs.entries()) {
      if (input.wasSoughtBack && this.hasBegun) throw soughtBack(place);
      input.wasSought = input.wasSoughtBack = false;
      // The push that brings a moved key has the new count, long before the cached metadata does.
      const count = table.partitionCountAt(input);
      if (count > (this.#loaded?.bases[at]?.partitionCount ?? count))
        throw staleStates(place, GROWN);
    }
  }

  /** The metadata with which an input's `passed` offset is committed, after `takeOutputs`. */
  metadataOf(input: PartitionPosition): string {
    const basis = present(this.#loaded?.bases[this.inputs.indexOf(input)], "a loaded input");
    return basisText({ ...basis, offset: input.passed, changedAt: this.#changedAt });
  }

  /** The records of the changes up to the inputs' `passed` offsets. */
  takeOutputs(): readonly StateOutput[] {
    const { topic, group } = this.#context;
    const place = { topic, partition: this.partition };
    const changes = this.states.takeChanges();
    if (changes.length === 0) return [];
    const { bases, leftOut } = present(this.#loaded, "loaded states");
    const inputs = this.inputs.map(({ topic: name, passed }, at) => {
      return { topic: name, topicId: topicIdOf(bases[at]?.input ?? ""), offset: passed };
    });
    this.#changedAt = sumOf(inputs) + sumOf(leftOut);
    return stateOutputs(place, changes, [group, [...inputs, ...leftOut]]);
  }

  /**
   * An offset that an operator or a restore has set gets its basis with the next commit, even if no
   * record passes. Otherwise a bad record at that very offset could never be skipped.
   */
  #begin({ hasBegun, changedAt, bases, metadata, notes }: LoadedStates): void {
    this.notes = notes;
    this.#context.inFront.add(notes.after);
    this.hasBegun = hasBegun;
    this.#changedAt = changedAt;
    for (const [at, input] of this.inputs.entries()) {
      const basis = basisIn(metadata[at] ?? "");
      const isCurrent = basis?.states === bases[at]?.states && basis?.input === bases[at]?.input;
      input.hasOldMetadata = hasBegun && (!isCurrent || basis?.isReset === true);
    }
  }

  async #awaitInputs(): Promise<void> {
    const { cluster, scope, table, inputTopics, rebalanceTimeoutMs } = this.#context;
    const { partition } = this;
    for (const leftMs = cluster.timeLeft(rebalanceTimeoutMs); leftMs() > 0;) {
      const owned = inputTopics.flatMap((topic) => table.get({ topic, partition }) ?? []);
      if (owned.length === inputTopics.length) this.inputs = owned;
      if (owned.length === 0 || this.inputs.length > 0) return;
      const counts = inputTopics.flatMap((name) => cluster.cache.topic(name)?.leaders.length ?? []);
      if (counts.some((count) => count <= partition)) break;
      await scope.sleep(INPUTS_POLL_MS, this.#dropped.signal);
    }
    throw this.#inputsApart();
  }

  #inputsApart(): CodedError {
    const topics = this.#context.inputTopics.join(", ");
    const message =
      `transform: this member does not have partition ${this.partition} of each of ${topics}. ` +
      "Restore any that was deleted. Topics that share states need the same number of partitions, " +
      "and all members of the group need the same topics";
    return new CodedError("INVALID_CONFIG", message);
  }
}
