import { CodedError, present } from "@stratalog/base";
import { ERASE_HEADER, partitionOfKey } from "@stratalog/record-batch";
import { bytesInPlace, type ConsumedRecord } from "../core/consumed-record.ts";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import type { Serde } from "../core/serdes/serde.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { PartitionPosition } from "../groups/core/positions.ts";
import type { HandlerContext } from "../groups/run-options.ts";
import { AttemptStates, StatefulContext } from "./attempt-states.ts";
import type { KeyDraft } from "./core/key-draft.ts";
import { misplacedKey } from "./core/states-basis.ts";
import type { ExpiryCalls } from "./expiry-calls.ts";
import { recordTimeMs } from "./input-header.ts";
import type { Outputs } from "./output-buffer.ts";
import type { OwnedStates } from "./owned-states.ts";
import type { StatesContext } from "./state-partition.ts";
import { keyTextOf } from "./state-records.ts";
import { excuse, excuseUntil, type TransformHandler } from "./transform-handler.ts";

type AnyRecord = ConsumedRecord<unknown, unknown>;

/** What a record has led to. */
export class RecordEffects {
  readonly outputs: Outputs;
  /** Undefined for a record without a key, which can only become a dead letter. */
  readonly draft: KeyDraft | undefined;

  constructor(outputs: Outputs, draft: KeyDraft | undefined) {
    this.outputs = outputs;
    this.draft = draft;
  }
}

interface StatefulDependencies {
  readonly context: StatesContext;
  readonly owned: OwnedStates;
  readonly serde: Serde<unknown>;
  readonly handler: TransformHandler;
  readonly expiries: ExpiryCalls;
}

/** Gives each record the states of its key. A record goes through `attempt`, `finish` and `pass`. */
export class StatefulHandler {
  readonly #deps: StatefulDependencies;

  constructor(deps: StatefulDependencies) {
    this.#deps = deps;
  }

  /** Lets the overdue states of the record's key expire, and calls the handler with the others. */
  attempt(record: AnyRecord, call: HandlerContext): RecordEffects | PromiseLike<RecordEffects> {
    const { context, owned } = this.#deps;
    const own = owned.of(record);
    const { states } = own;
    const draft = states.draft(keyTextOf(record) ?? refuseKeyless(record), context.clock.nowMs());
    // A key that has states here has passed this check before.
    if (draft.stored === undefined) checkPlace(record, own.source.partitionCount);
    const timeMs = this.#timeOf(record, draft);
    const effects = draft.mayBeOverdueAt(timeMs)
      ? this.#expireFirst(record, call, draft, timeMs)
      : this.#handle(record, call, draft, timeMs);
    if (!(effects instanceof RecordEffects)) states.noteRunning(draft);
    return effects;
  }

  /** Takes the result of `attempt` or a dead letter, once it is certain that it counts. */
  finish(record: AnyRecord, result: RecordEffects | Outputs): RecordEffects {
    const effects =
      result instanceof RecordEffects ? result : new RecordEffects(result, this.#unchanged(record));
    const { draft } = effects;
    if (draft === undefined) return effects;
    // The states go even if the handler has failed, because the tombstone may be an erasure.
    if (bytesInPlace(record, "value") === null && this.#endsKey(record)) draft.deleteAll();
    this.#deps.owned.of(record).states.setPending(draft);
    return effects;
  }

  /** Applies the result of `finish` as the offset passes its record, and returns its outputs. */
  pass(position: PartitionPosition, { outputs, draft }: RecordEffects): Outputs {
    const { owned } = this.#deps;
    const own = owned.of(position);
    own.hasBegun = true;
    if (draft !== undefined) owned.apply(own.states, draft);
    return outputs;
  }

  /** A date in the future must not hold the key's deadlines back. */
  #timeOf(record: AnyRecord, draft: KeyDraft): number {
    return Math.min(recordTimeMs(record, this.#deps.context.inFront), draft.handledMs);
  }

  async #expireFirst(
    record: AnyRecord,
    call: HandlerContext,
    draft: KeyDraft,
    timeMs: number,
  ): Promise<RecordEffects> {
    const expired = await excuseUntil(record, this.#deps.expiries.expire(draft, call, timeMs));
    const effects = await this.#handle(record, call, draft, timeMs);
    if (expired.length === 0) return effects;
    const outputs = Object.assign([...expired, ...effects.outputs], { hasExpiries: true });
    return new RecordEffects(outputs, draft);
  }

  #handle(
    record: AnyRecord,
    call: HandlerContext,
    draft: KeyDraft,
    timeMs: number,
  ): RecordEffects | Promise<RecordEffects> {
    const { context, serde, handler } = this.#deps;
    draft.arriveAt(timeMs, context.idleMs);
    const states = new AttemptStates(draft, serde);
    let outputs: Outputs | PromiseLike<Outputs> | undefined;
    try {
      outputs = handler.handle(record, new StatefulContext(call, states), timeMs);
    } finally {
      states.isOver = !isPromiseLike(outputs);
    }
    if (!isPromiseLike(outputs)) return new RecordEffects(outputs, draft);
    return Promise.resolve(outputs)
      .finally(() => (states.isOver = true))
      .then((each) => new RecordEffects(each, draft));
  }

  /** The draft of a dead letter, which changes no state but counts as a use of its key. */
  #unchanged(record: AnyRecord): KeyDraft | undefined {
    const { context, owned } = this.#deps;
    const key = keyTextOf(record);
    if (key === undefined) return undefined;
    const draft = owned.of(record).states.draft(key, context.clock.nowMs());
    draft.arriveAt(this.#timeOf(record, draft), context.idleMs);
    return draft;
  }

  /** A plain tombstone in one of several inputs says nothing about the states of the others. */
  #endsKey(tombstone: AnyRecord): boolean {
    const isOnlyInput = this.#deps.context.inputTopics.length === 1;
    return isOnlyInput || tombstone.header(ERASE_HEADER) !== undefined;
  }
}

function refuseKeyless(record: AnyRecord): never {
  const place = `${partitionName(record)} at offset ${record.position}`;
  const message = `the record in ${place} has no key, so it can have no states`;
  throw new CodedError("INVALID_REQUEST", message);
}

/** A key in two partitions would have two totals, each with a part of its records. */
function checkPlace(record: AnyRecord, partitionCount: number): void {
  const home = partitionOfKey(present(bytesInPlace(record, "key"), "a key"), partitionCount);
  if (home !== record.partition) throw excuse(misplacedKey(record, home));
}
