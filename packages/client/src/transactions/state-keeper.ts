import { CodedError, present } from "@stratalog/base";
import { partitionOfKey } from "@stratalog/record-batch";
import { bytesInPlace, type ConsumedRecord } from "../core/consumed-record.ts";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import type { Serde } from "../core/serdes/serde.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { PartitionPosition } from "../groups/core/positions.ts";
import type { HandlerContext } from "../groups/run-options.ts";
import { AttemptStates } from "./attempt-states.ts";
import type { StateChanges } from "./core/state-table.ts";
import { misplacedKey, REPLACED, staleStates } from "./core/states-basis.ts";
import type { Outputs } from "./output-buffer.ts";
import type { StateOutputs } from "./output-writer.ts";
import { StatePartition, type StatesContext } from "./state-partition.ts";
import { keyTextOf } from "./state-records.ts";
import type { TransformContext, TransformStates } from "./states-options.ts";

type AnyRecord = ConsumedRecord<unknown, unknown>;

/** What a record has led to. */
class RecordEffects {
  readonly outputs: Outputs;
  /** Undefined for a record without a key, which can only become a dead letter. */
  readonly key: string | undefined;
  changes: StateChanges | undefined;
  timeMs = 0;

  constructor(outputs: Outputs, key: string | undefined, changes?: StateChanges) {
    this.outputs = outputs;
    this.key = key;
    this.changes = changes;
  }
}

/** Leaves the signal alone until a handler asks, because it is created on first use. */
class StatefulContext<State> implements TransformContext<State> {
  readonly attempt: number;
  readonly states: TransformStates<State>;
  readonly #call: HandlerContext;

  constructor(call: HandlerContext, states: TransformStates<State>) {
    this.attempt = call.attempt;
    this.states = states;
    this.#call = call;
  }

  get signal(): AbortSignal {
    return this.#call.signal;
  }
}

/** How a keeper reports to its transform. */
interface KeeperListener {
  readonly onLoaded: () => void;
  readonly onFailure: (error: unknown) => void;
}

/**
 * Keeps the states of a transform's partitions. Invariant: the applied states of a loaded partition
 * are the result of exactly the records before its inputs' `passed` offsets.
 */
export class StateKeeper {
  readonly #context: StatesContext & KeeperListener;
  readonly #serde: Serde<unknown>;
  readonly #partitions = new Map<number, StatePartition>();
  #loadingCount = 0;
  /** The size of the changes that no transaction has taken. */
  changedBytes = 0;

  constructor(context: StatesContext & KeeperListener, serde: Serde<unknown>) {
    this.#context = context;
    this.#serde = serde;
    context.scope.onClose(() => {
      for (const each of this.#partitions.values()) each.drop();
    });
  }

  /** Ends the loads that are running. */
  close(): void {
    this.#context.scope.close();
  }

  /** While it is, no handler may start. */
  get isLoading(): boolean {
    return this.#loadingCount > 0;
  }

  /** Goes back to the records that an earlier loop has read and not committed. The states lack them. */
  rewindUncommitted(): void {
    const { table } = this.#context;
    for (const position of table.uncommitted()) {
      const { wasSought, isBehindHole, committed, start } = position;
      if (!wasSought && !isBehindHole) table.rewindTo(position, committed < 0 ? start : committed);
    }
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

  /** Calls a handler with the states of its record's key. */
  attempt<Given extends AnyRecord>(
    record: Given,
    call: HandlerContext,
    handle: (record: Given, context: TransformContext) => unknown,
  ): RecordEffects | PromiseLike<RecordEffects> {
    const key = keyTextOf(record);
    const keyBytes = bytesInPlace(record, "key");
    if (key === undefined || keyBytes === null) {
      const place = `${partitionName(record)} at offset ${record.position}`;
      const message = `the record in ${place} has no key, so it can have no states`;
      throw new CodedError("INVALID_REQUEST", message);
    }
    const own = this.#of(record);
    // A key in two partitions would have two totals, each with a part of its records.
    const home = partitionOfKey(keyBytes, own.source.partitionCount);
    if (home !== record.partition) throw misplacedKey(record, home);
    const states = new AttemptStates(own.states, key, this.#serde);
    let result: unknown;
    try {
      result = handle(record, new StatefulContext(call, states));
    } finally {
      states.isOver = !isPromiseLike(result);
    }
    if (!isPromiseLike(result)) return new RecordEffects(result as Outputs, key, states.changes);
    return Promise.resolve(result)
      .finally(() => (states.isOver = true))
      .then((outputs) => new RecordEffects(outputs as Outputs, key, states.changes));
  }

  /** Takes the result of `attempt` or a dead letter, once it is certain that it counts. */
  finish(record: AnyRecord, result: unknown): RecordEffects {
    const { states } = this.#of(record);
    const effects =
      result instanceof RecordEffects
        ? result
        : new RecordEffects(result as Outputs, keyTextOf(record));
    const { key } = effects;
    effects.timeMs = record.timestamp;
    if (key === undefined) return effects;
    // A tombstone removes the states even if its handler has failed, because it may be an erasure.
    if (bytesInPlace(record, "value") === null) {
      const changes = (effects.changes ??= new Map(states.pendingOf(key)));
      for (const name of states.names(key, changes)) changes.set(name, null);
    }
    if (effects.changes !== undefined) states.setPending(key, effects.changes);
    return effects;
  }

  /** Applies the result of `finish` as the offset passes its record, and returns its outputs. */
  pass(position: PartitionPosition, result: unknown): Outputs {
    const { outputs, key, changes, timeMs } = result as RecordEffects;
    const { idleMs, cluster } = this.#context;
    const own = this.#of(position);
    const { states } = own;
    own.hasBegun = true;
    // A timestamp in the future must not make every key look idle.
    if (idleMs !== undefined) {
      states.noteTime(
        own.inputs.indexOf(position),
        Math.min(timeMs, Math.floor(cluster.time.nowMs())),
      );
    }
    const before = states.changedBytes;
    if (key !== undefined) states.apply(key, changes);
    this.changedBytes += states.changedBytes - before;
    return outputs;
  }

  /** Whether a partition's offset may be committed. Before the load, that would hide a mismatch. */
  isReady(position: PartitionPosition): boolean {
    const own = this.#partitions.get(position.partition);
    return own?.isLoaded === true && own.inputs.includes(position);
  }

  /** The inputs that share the states of a partition, and so commit and rewind together. */
  inputsWith(position: PartitionPosition): readonly PartitionPosition[] {
    return this.isReady(position) ? this.#of(position).inputs : [position];
  }

  /** Undefined for a partition that is lost, whose transaction then fails. */
  metadataOf(position: PartitionPosition): string | undefined {
    return this.isReady(position) ? this.#of(position).metadataOf(position) : undefined;
  }

  /** The records of all changes since the last call. Throws if the states no longer match. */
  takeOutputs(): StateOutputs {
    const loaded = [...this.#partitions.values()].filter(({ isLoaded }) => isLoaded);
    for (const each of loaded) each.check();
    this.changedBytes = 0;
    const { topic } = this.#context;
    const origins = new Map(loaded.map((each) => [each.partition, each.source.states]));
    return {
      outputs: loaded.flatMap((each) => each.takeOutputs()),
      // A producer goes on with a new topic of the same name, and the old one would miss the changes.
      errorOf: ({ partition, origin }) =>
        origin === origins.get(partition) ? undefined : staleStates({ topic, partition }, REPLACED),
    };
  }

  /** Forgets the states of a partition. They are loaded again before its next record. */
  drop({ partition }: { readonly partition: number }): void {
    const own = this.#partitions.get(partition);
    if (own?.isLoaded === true) this.changedBytes -= own.states.changedBytes;
    own?.drop();
    this.#partitions.delete(partition);
  }

  #of({ partition }: { readonly partition: number }): StatePartition {
    return present(this.#partitions.get(partition), "a partition that has begun");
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
    const { scope, onLoaded, onFailure } = this.#context;
    try {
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
