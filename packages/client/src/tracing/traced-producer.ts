import { present } from "@stratalog/base";
import type { SendResult } from "../core/send-result.ts";
import type { Cluster } from "../connection/cluster.ts";
import { RecordProducer } from "../produce/record-producer.ts";
import type { ProducerOptions, SendGate } from "../produce/producer-options.ts";
import { copyWith, type ProducerRecord } from "../produce/producer-record.ts";
import type {
  AtomicAppend,
  EnqueueOptions,
  SendBatch,
  WaitOptions,
} from "../produce/producer-requests.ts";
import { endAfter } from "./end-after.ts";
import { describeSent, withTraceHeaders } from "./trace-headers.ts";
import { Tracer } from "./tracer.ts";

/** A producer for the application's own writes, which is traced if its client has telemetry. */
export function newProducer<Key, Value>(
  cluster: Cluster,
  options: ProducerOptions<Key, Value>,
  gate?: SendGate,
): RecordProducer<Key, Value> {
  const isTraced = cluster.environment.telemetry !== undefined;
  return new (isTraced ? TracedProducer : RecordProducer)(cluster, options, gate);
}

/**
 * Gives each write a span, and its records that span's context. It is a subclass so that a producer
 * without telemetry pays nothing. The spans of writes are never made active, because the timers and
 * streams that a write starts go on to serve other calls.
 */
class TracedProducer<Key, Value> extends RecordProducer<Key, Value> {
  readonly #tracer: Tracer;

  constructor(cluster: Cluster, options: ProducerOptions<Key, Value>, gate?: SendGate) {
    super(cluster, options, gate);
    this.#tracer = present(Tracer.of(cluster), "the telemetry of a traced producer");
  }

  override send(record: ProducerRecord<Key, Value>, options?: WaitOptions): Promise<SendResult> {
    const sent = describeSent([record]);
    const span = this.#tracer.start({ type: "send", topic: record?.topic, ...sent });
    const send = (): Promise<SendResult> =>
      super.send(withTraceHeaders(record, span.headers()), options);
    return endAfter(span, send, (stored) => stored);
  }

  override enqueue(
    record: ProducerRecord<Key, Value>,
    options?: EnqueueOptions,
  ): void | Promise<void> {
    return this.#tracer.create(record, (traced) => super.enqueue(traced, options));
  }

  override sendBatch(
    batch: SendBatch<Key, Value>,
    options?: WaitOptions,
  ): Promise<readonly SendResult[]> {
    return this.#sendAll(batch, (traced) => super.sendBatch(traced, options));
  }

  override appendAtomically(
    append: AtomicAppend<Key, Value>,
    options: WaitOptions,
  ): Promise<readonly SendResult[]> {
    if (append.isProbe === true) return super.appendAtomically(append, options);
    return this.#sendAll(append, (traced) => super.appendAtomically(traced, options));
  }

  async #sendAll<Batch extends SendBatch<Key, Value>>(
    batch: Batch,
    send: (traced: Batch) => Promise<readonly SendResult[]>,
  ): Promise<readonly SendResult[]> {
    const hasRecords: boolean = Array.isArray(batch?.records) && batch.records.length > 0;
    if (!hasRecords) return await send(batch);
    const { topic, records } = batch;
    const sent = describeSent(records);
    const span = this.#tracer.start({ type: "send", topic, recordCount: records.length, ...sent });
    return await endAfter(span, () => {
      const trace = span.headers();
      const traced = records.map((record) => withTraceHeaders(record, trace));
      return send(copyWith(batch, { records: traced }));
    });
  }
}
