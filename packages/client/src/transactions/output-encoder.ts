import { CodedError } from "@stratalog/base";
import type { RecordInput } from "@stratalog/record-batch";
import { checkFields } from "../produce/record-fields.ts";
import { handled } from "../produce/field-encoding.ts";
import type { ProducerOptions } from "../produce/producer-options.ts";
import {
  emptyInput,
  encodeRecord,
  type ProducerRecord,
  type RecordEncoding,
} from "../produce/producer-record.ts";
import type { Tracer } from "../tracing/tracer.ts";
import type { ResultHeaders } from "./input-header.ts";

/** A record to send whose key and value are bytes of its own. */
export type EncodedOutput = ProducerRecord<Uint8Array, Uint8Array>;

const NO_OUTPUTS: readonly EncodedOutput[] = [];

/**
 * Serializes the result of a handler as part of its attempt, so that a result that cannot be sent
 * is a failure of that handler and not of the transaction.
 */
export class OutputEncoder {
  readonly #encoding: RecordEncoding<unknown, unknown>;
  readonly #input = emptyInput();
  readonly #resultHeaders: ResultHeaders;
  readonly #tracer: Tracer | undefined;

  constructor({ key, value }: ProducerOptions, resultHeaders: ResultHeaders, tracer?: Tracer) {
    this.#resultHeaders = resultHeaders;
    this.#tracer = tracer;
    this.#encoding = {
      key,
      value,
      text: (text) => Buffer.from(text, "utf8"),
      // A record without a timestamp gets one when it is sent.
      time: { wallMs: 0 },
    };
  }

  /**
   * A promise only where a serde answers with one. Fails as `Producer.send` would. `timeMs` is the
   * time of the input.
   */
  encode(
    result: unknown,
    timeMs: number,
  ): readonly EncodedOutput[] | Promise<readonly EncodedOutput[]> {
    if (result === undefined || result === null) return NO_OUTPUTS;
    const records: readonly unknown[] = Array.isArray(result) ? result : [result];
    const outputs = records.map((record) => this.#encodeTraced(checked(record), timeMs));
    if (!outputs.some((each) => each instanceof Promise)) return outputs as EncodedOutput[];
    return Promise.all(outputs.map(async (each) => await each));
  }

  /** An output gets its trace context here, because it is sent outside its handler's span. */
  #encodeTraced(record: ProducerRecord, timeMs: number): EncodedOutput | Promise<EncodedOutput> {
    if (this.#tracer === undefined) return this.#encodeOne(record, timeMs);
    return this.#tracer.create(record, (traced) => this.#encodeOne(traced, timeMs));
  }

  #encodeOne(record: ProducerRecord, timeMs: number): EncodedOutput | Promise<EncodedOutput> {
    const input = this.#input;
    const promised = encodeRecord(record, this.#encoding, input, record.topic);
    if (promised !== undefined) {
      return handled(promised.then((each) => this.#outputOf(record, each, timeMs)));
    }
    // The handler or a serde may use its buffers again.
    if (typeof record.key !== "string" || this.#encoding.key) input.key = copy(input.key);
    if (typeof record.value !== "string" || this.#encoding.value) input.value = copy(input.value);
    return this.#outputOf(record, input, timeMs);
  }

  #outputOf(record: ProducerRecord, input: RecordInput, timeMs: number): EncodedOutput {
    const { key, value, headers = [] } = input;
    const timestampMs = record.timestamp === undefined ? undefined : input.timestampMs;
    const own = headers.map((header) => ({ key: header.key, value: copy(header.value) }));
    const output: { -readonly [Field in keyof EncodedOutput]: EncodedOutput[Field] } = {
      topic: record.topic,
      key,
      value,
      headers: this.#resultHeaders.addTo(own, timestampMs ?? timeMs),
    };
    if (record.partition !== undefined) output.partition = record.partition;
    if (record.id !== undefined) output.id = record.id;
    if (record.keepIdHeader !== undefined) output.keepIdHeader = record.keepIdHeader;
    // The producer reads the time again, and would refuse some numbers that came from a Date.
    if (timestampMs !== undefined) output.timestamp = new Date(timestampMs);
    return output;
  }
}

function checked(record: unknown): ProducerRecord {
  if (typeof (record as Partial<ProducerRecord> | undefined)?.topic === "string") {
    checkFields(record as ProducerRecord);
    return record as ProducerRecord;
  }
  const message = "a handler of transform must return records with a topic, or nothing";
  throw new CodedError("INVALID_REQUEST", message);
}

/** Small copies come from Buffer's pool, which is cheaper than memory of their own. */
function copy(bytes: Uint8Array | null): Uint8Array | null {
  return bytes === null ? null : Buffer.from(bytes);
}
