import { CodedError, type ErrorCode, SUBCODE } from "@stratalog/base";
import { RETRY_BACKOFF } from "../../core/backoff.ts";
import type { ConsumedRecord } from "../../core/consumed-record.ts";
import { isPromiseLike } from "../../core/json-form.ts";
import { partitionName } from "../../core/topic-partition.ts";
import type { DeadLetterSink, Failure } from "../consume/dead-letter-sink.ts";
import type { RecordHandler } from "../consume/run-options.ts";
import type { Scope } from "../scope.ts";
import type { Outputs, RecordOutputs } from "./output-buffer.ts";
import type { OutputEncoder } from "./output-encoder.ts";

/** Refusals that a record has earned by its own size, content or topic name. */
const OWN_FAULTS: readonly ErrorCode[] = ["MESSAGE_TOO_LARGE", "INVALID_REQUEST", "INVALID_TOPIC"];
const REFUSALS_MAX = 10_000;

/** Turns a record into outputs: those of the application's handler, or its dead letter. */
export class TransformHandler<Key, Value> {
  readonly #handler: RecordHandler<Key, Value>;
  readonly #encoder: OutputEncoder;
  /** Why a broker has refused an output, by the place of its input. */
  readonly #refusals = new Map<string, CodedError>();

  constructor(handler: RecordHandler<Key, Value>, encoder: OutputEncoder) {
    this.#handler = handler;
    this.#encoder = encoder;
  }

  readonly handle: RecordHandler<Key, Value> = (record, context) => {
    if (this.#refusals.size > 0) {
      const refusal = this.#refusals.get(`${partitionName(record)}@${record.position}`);
      if (refusal !== undefined) throw refusal;
    }
    const result = this.#handler(record, context);
    if (!isPromiseLike(result)) return this.#encoder.encode(result);
    return result.then((each) => this.#encoder.encode(each));
  };

  /** Makes a refused output the failure of its record's next attempt, if it is that record's fault. */
  readonly blame = ({ position, offset, outputs }: RecordOutputs, error: CodedError): boolean => {
    const isDeadLetter = outputs.onCommitted !== undefined;
    const isTopicsFault = error.details["subcode"] === SUBCODE.settingMissing;
    if (isDeadLetter || isTopicsFault || !OWN_FAULTS.includes(error.code)) return false;
    const [oldest] = this.#refusals.keys();
    if (oldest !== undefined && this.#refusals.size >= REFUSALS_MAX) this.#refusals.delete(oldest);
    this.#refusals.set(`${partitionName(position)}@${offset}`, error);
    return true;
  };

  /** Dead letters as outputs. The search for their topic outlasts an outage. */
  lettersOf(sink: DeadLetterSink, reading: Scope) {
    const send = async (
      record: ConsumedRecord<unknown, unknown>,
      failure: Failure,
    ): Promise<Outputs> => {
      for (;;) {
        try {
          const { letter, onStored } = await sink.letterOf(record, failure);
          return Object.assign([letter], { onCommitted: onStored });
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
