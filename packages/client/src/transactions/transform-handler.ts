import { CodedError, type ErrorCode, makeRoom, SUBCODE } from "@stratalog/base";
import { RETRY_BACKOFF } from "../connection/core/backoff.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { DeadLetterSink, Failure } from "../groups/dead-letter-sink.ts";
import type { HandlerContext, RecordHandler } from "../groups/run-options.ts";
import type { Scope } from "../runtime/scope.ts";
import type { Outputs, RecordOutputs } from "./output-buffer.ts";
import type { OutputEncoder } from "./output-encoder.ts";

/** Refusals that a record has earned by its own size, content or topic name. */
const OWN_FAULTS: readonly ErrorCode[] = ["MESSAGE_TOO_LARGE", "INVALID_REQUEST", "INVALID_TOPIC"];
const REFUSALS_MAX = 10_000;

/** Errors that no record is to blame for, and records whose attempt has failed in `onExpiry`. */
const excused = new WeakSet<object>();

/** Makes an error end the transform, where it would otherwise turn a good record into a dead letter. */
export function excuse(error: CodedError): CodedError {
  excused.add(error);
  return error;
}

/** The same for any failure of a record's attempt, its timeout included, until `step` has succeeded. */
export async function excuseUntil<Result>(record: object, step: Promise<Result>): Promise<Result> {
  excused.add(record);
  const result = await step;
  excused.delete(record);
  return result;
}

/** Turns a record into outputs: those of the application's handler, or its dead letter. */
export class TransformHandler {
  readonly #handler: RecordHandler<unknown, unknown>;
  readonly #encoder: OutputEncoder;
  /** Why a broker has refused an output, by the place of its input. */
  readonly #refusals = new Map<string, CodedError>();
  /** The places of inputs whose dead letters were too large with a stack. */
  readonly #largeLetters = new Set<string>();

  constructor(handler: RecordHandler<unknown, unknown>, encoder: OutputEncoder) {
    this.#handler = handler;
    this.#encoder = encoder;
  }

  handle(
    record: ConsumedRecord<unknown, unknown>,
    context: HandlerContext,
    timeMs: number,
  ): Outputs | PromiseLike<Outputs> {
    if (this.#refusals.size > 0) {
      const refusal = this.#refusals.get(`${partitionName(record)}@${record.position}`);
      if (refusal !== undefined) throw refusal;
    }
    const result = this.#handler(record, context);
    if (!isPromiseLike(result)) return this.#encoder.encode(result, timeMs);
    return result.then((each) => this.#encoder.encode(each, timeMs));
  }

  /** Makes a refused output the failure of its record's next attempt, if it is that record's fault. */
  readonly blame = ({ position, offset, outputs }: RecordOutputs, error: CodedError): boolean => {
    const place = `${partitionName(position)}@${offset}`;
    const isDeadLetter = outputs.onCommitted !== undefined;
    if (isDeadLetter) return error.code === "MESSAGE_TOO_LARGE" && this.#dropStack(place);
    const isTopicsFault = error.details["subcode"] === SUBCODE.settingMissing;
    if (isTopicsFault || outputs.hasExpiries || !OWN_FAULTS.includes(error.code)) return false;
    makeRoom(this.#refusals, REFUSALS_MAX);
    this.#refusals.set(place, error);
    return true;
  };

  /** Leaves the stack out of an input's next dead letter. Returns false if that was tried. */
  #dropStack(place: string): boolean {
    if (this.#largeLetters.has(place)) return false;
    makeRoom(this.#largeLetters, REFUSALS_MAX);
    this.#largeLetters.add(place);
    return true;
  }

  /** Dead letters as outputs. The search for their topic outlasts an outage. */
  lettersOf(sink: DeadLetterSink, reading: Scope) {
    const send = async (
      record: ConsumedRecord<unknown, unknown>,
      failure: Failure,
    ): Promise<Outputs> => {
      if (excused.has(record) || excused.has(Object(failure.error) as object)) throw failure.error;
      const omitsStack = this.#largeLetters.has(`${partitionName(record)}@${record.position}`);
      for (;;) {
        try {
          const { letter, onStored } = await sink.letterOf(record, { ...failure, omitsStack });
          return Object.assign([letter], { onCommitted: onStored, handlerError: failure.error });
        } catch (thrown) {
          const { retriable, code } = CodedError.from(thrown);
          if (!retriable || code === "UNKNOWN_TOPIC_OR_PARTITION") throw thrown;
          await reading.sleep(RETRY_BACKOFF.maxMs);
        }
      }
    };
    return { send };
  }
}
