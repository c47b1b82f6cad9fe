import { type Clock, CodedError } from "@stratalog/base";
import {
  type AppendResult,
  type BatchAppend,
  sizeOfParts,
  encodeProduceParts,
  fromWireError,
  type Input,
  transferMs,
} from "@stratalog/protocol";
import { PROBE_AFTER_MS } from "../connection/core/stream-silence.ts";
import type { Objections } from "./core/append-verdicts.ts";
import { PartialWindow } from "./core/partial-window.ts";
import type { PartitionQueue } from "./core/partition-queue.ts";
import type { ProduceBatch } from "./core/produce-batch.ts";
import { RoundTrip, SMALL_BATCH_BYTES } from "./core/round-trip.ts";
import type { Connection } from "../ports/transport.ts";
import { SharedStreams, type StreamShare, type StreamUser } from "./shared-streams.ts";
import { conditionToWire, idCheckToWire, objectionsOf } from "./wire-conditions.ts";

/** A batch that was sent to a broker. */
export interface SentBatch {
  readonly queue: PartitionQueue;
  readonly batch: ProduceBatch;
  readonly brokerId: number;
}

/** Receives the outcome of each batch once, and the events of the stream. */
export interface ProducerStreamListener {
  onStored(sent: SentBatch, baseOffset: number): void;
  /** The broker answered this batch with an error. */
  onRefused(sent: SentBatch, error: CodedError, objections?: Objections): void;
  /** The batch gets no answer. The error is the stream's, not the batch's. */
  onUnanswered(sent: SentBatch, error: CodedError): void;
  /** The congestion is over, or `throttledUntilMs` has changed. */
  onDrain(): void;
  /** The stream has ended; the outcomes of its batches follow. */
  onEnd(error: CodedError): void;
}

interface Unanswered {
  readonly sent: SentBatch;
  readonly append: Input<BatchAppend>;
}

/**
 * A message is sent once it reaches this size: smaller messages add overhead, larger ones add
 * delay. A batch of this size travels alone, which saves the broker a copy.
 */
export const MESSAGE_BYTES = 192 * 1024;
const APPENDS_PER_MESSAGE = 1_024;
/** About what a condition takes in a message besides its key. */
const CONDITION_BYTES = 12;
/** To get off a relayed stream, new batches pause for at most this long in each period. */
const MOVE = { pauseMs: 1_000, periodMs: 10_000 };
const ROUND_TRIP_SAMPLES = 16;
/** Brokers refuse an append with this timeout at once, before it reaches a topic or a metric. */
const PROBE = { timeoutMs: 2 ** 32 - 1 };

/**
 * A producer's stream to one broker. Combines the batches of a turn of the event loop into few
 * messages. The first message opens it: only a failed batch causes a backoff, so a stream without
 * one would be opened to a dead broker again and again.
 */
export class ProducerStream {
  readonly window = new PartialWindow<PartitionQueue>();
  readonly roundTrip = new RoundTrip(ROUND_TRIP_SAMPLES);
  /** When the broker last answered a batch, on the monotonic clock. */
  answeredMs = Number.NEGATIVE_INFINITY;
  readonly #streams: SharedStreams;
  readonly #user: StreamUser;
  #share: StreamShare | undefined;
  readonly #listener: ProducerStreamListener;
  readonly #messageBytes: number;
  readonly #clock: Clock;
  /** Since when the producer has wanted to replace the stream by a direct one. */
  #movingSinceMs: number | undefined;
  /** By correlation: the number that the broker repeats in its answer to a batch. */
  readonly #unanswered = new Map<number, Unanswered>();
  #unansweredBytes = 0;
  #gathered: Input<BatchAppend>[] = [];
  #gatheredBytes = 0;
  #isCongested = false;
  #throttledUntilMs = Number.NEGATIVE_INFINITY;
  /** When the first batch after the broker's last answer was sent, even if it is abandoned. */
  #owedSinceMs: number | undefined;
  #probedMs = Number.NEGATIVE_INFINITY;

  constructor(
    connection: Connection,
    options: {
      readonly clock: Clock;
      readonly messageBytes: number;
      readonly listener: ProducerStreamListener;
    },
  ) {
    this.#listener = options.listener;
    this.#messageBytes = options.messageBytes;
    this.#clock = options.clock;
    this.#streams = SharedStreams.of(connection);
    this.#user = {
      onThrottle: (throttleMs) => this.#setThrottle(throttleMs, options.clock.monotonicMs()),
      onResult: (result) => this.#answer(result, options.clock.monotonicMs()),
      onDrain: () => {
        this.#isCongested = false;
        this.#listener.onDrain();
      },
      onBetterRoute: () => {
        this.#movingSinceMs ??= options.clock.monotonicMs();
        this.#moveIfAnswered();
      },
      onEnd: (error) => this.#end(error),
    };
  }

  /** Whether the connection is congested; `onDrain` follows. */
  get isCongested(): boolean {
    if (this.#isCongested || this.#movingSinceMs === undefined) return this.#isCongested;
    // The pause has a limit, because one stuck partition must not hold up the others.
    return (this.#clock.monotonicMs() - this.#movingSinceMs) % MOVE.periodMs < MOVE.pauseMs;
  }

  /** The end of the broker's latest pause for a quota, on the monotonic clock. */
  get throttledUntilMs(): number {
    return this.#throttledUntilMs;
  }

  /** Time that the unanswered bytes may need to cross the network, which delays answers. */
  get transferMs(): number {
    return transferMs(this.#unansweredBytes);
  }

  /** Adds a batch to the next message. */
  push(sent: SentBatch, place: Omit<Input<BatchAppend>, "correlation" | "batch">): void {
    const { bytes, condition } = sent.batch;
    let sizeBytes = bytes.length;
    for (const { key } of condition?.keys ?? []) sizeBytes += CONDITION_BYTES + key.length;
    if (sizeBytes >= this.#messageBytes) this.flush();
    const correlation = this.#streams.nextCorrelation();
    const append = { correlation, batch: bytes, ...place };
    if (condition !== undefined) Object.assign(append, conditionToWire(condition));
    if (sent.batch.hasIds) Object.assign(append, idCheckToWire(sent.batch));
    this.#unanswered.set(correlation, { sent, append });
    this.#unansweredBytes += bytes.length;
    this.#owedSinceMs ??= sent.batch.sentMs;
    this.#gathered.push(append);
    this.#gatheredBytes += sizeBytes;
    const isFull =
      this.#gatheredBytes >= this.#messageBytes || this.#gathered.length >= APPENDS_PER_MESSAGE;
    if (isFull) this.flush();
  }

  /** Sends the gathered batches as one message. */
  flush(): void {
    if (this.#gathered.length === 0) return;
    const appends = this.#gathered;
    this.#gathered = [];
    this.#gatheredBytes = 0;
    this.#share ??= this.#streams.join(this.#user);
    if (!this.#share.write({ appends })) this.#isCongested = true;
  }

  /** Stops waiting for the answers of late batches. */
  abandon(isLate: (sent: SentBatch) => boolean, error: CodedError): void {
    for (const [correlation, { sent }] of this.#unanswered) {
      if (!isLate(sent)) continue;
      this.#take(correlation);
      this.#listener.onUnanswered(sent, error);
    }
  }

  /**
   * Tests a stream that owes answers and is silent, and ends it when `isLost` says so or after
   * `limitMs`. The limit must be generous, because an overloaded broker does not even read the probe.
   */
  checkSilence(
    nowMs: number,
    limitMs: number,
    error: CodedError,
    isLost: (silentMs: number) => boolean,
  ): void {
    if (this.#owedSinceMs === undefined) return;
    const sinceMs = Math.max(this.#owedSinceMs, this.#throttledUntilMs);
    // On a slow line, the first answer has to wait only for the first message.
    const [oldest] = this.#unanswered.values();
    const firstMs = transferMs(this.#messageBytes + (oldest?.append.batch?.length ?? 0));
    const silentMs = nowMs - sinceMs;
    if (silentMs >= limitMs || isLost(silentMs - Math.min(firstMs, this.transferMs)))
      return this.#share?.fail(error);
    if (nowMs - Math.max(sinceMs, this.#probedMs) < PROBE_AFTER_MS) return;
    this.#probedMs = nowMs;
    this.#share?.write({ appends: [{ ...PROBE, correlation: this.#streams.nextCorrelation() }] });
  }

  cancel(): void {
    this.#unanswered.clear();
    this.#share?.leave();
  }

  /** Each answer has the rest of the pause, so 0 ends a pause early. */
  #setThrottle(throttleMs: number, nowMs: number): void {
    if (throttleMs > 0 || nowMs < this.#throttledUntilMs) {
      this.#throttledUntilMs = nowMs + throttleMs;
      this.#listener.onDrain();
    }
  }

  #take(correlation: number): SentBatch | undefined {
    const found = this.#unanswered.get(correlation);
    if (found === undefined) return undefined;
    this.#unanswered.delete(correlation);
    this.#unansweredBytes -= found.append.batch?.length ?? 0;
    this.window.release(found.sent.queue);
    this.#moveIfAnswered();
    return found.sent;
  }

  /** Batches on two streams could overtake each other, so the old stream must be done first. */
  #moveIfAnswered(): void {
    if (this.#movingSinceMs === undefined || this.#unanswered.size > 0) return;
    this.#share?.leave();
    this.#share = this.#movingSinceMs = this.#owedSinceMs = undefined;
    this.#user.onDrain();
  }

  #answer(result: AppendResult, nowMs: number): void {
    this.answeredMs = nowMs;
    const sent = this.#take(result.correlation);
    this.#owedSinceMs = this.#unanswered.size > 0 ? nowMs : undefined;
    // This answers a probe, or a batch that was abandoned and sent again.
    if (sent === undefined) return;
    sent.queue.answerMs = nowMs - sent.batch.sentMs;
    // The answers to large batches tell how heavy the load is, not how far away the broker is.
    if (sent.batch.bytes.length < SMALL_BATCH_BYTES) this.roundTrip.note(sent.queue.answerMs);
    const { baseOffset, error } = result;
    if (error !== null) {
      this.#listener.onRefused(sent, fromWireError(error), objectionsOf(result));
    } else if (Number.isSafeInteger(baseOffset) && baseOffset >= 0) {
      this.#listener.onStored(sent, baseOffset);
    } else {
      const message = `the broker answered with offset ${baseOffset}`;
      this.#listener.onRefused(sent, new CodedError("INTERNAL", message));
    }
  }

  #end(error: CodedError): void {
    const unanswered = [...this.#unanswered.values()];
    this.#unanswered.clear();
    this.#unansweredBytes = 0;
    this.#listener.onEnd(error);
    for (const { sent, append } of unanswered) {
      const refusal = sizeRefusal(append, error);
      if (refusal === undefined) this.#listener.onUnanswered(sent, error);
      else this.#listener.onRefused(sent, refusal);
    }
  }
}

/**
 * A broker ends the stream when a message exceeds its size limit. If this batch exceeds the limit
 * even alone, a retry would fail too, so the result is a refusal. Otherwise it is undefined.
 */
function sizeRefusal(append: Input<BatchAppend>, error: CodedError): CodedError | undefined {
  const { limitBytes } = error.details;
  if (error.code !== "MESSAGE_TOO_LARGE" || typeof limitBytes !== "number") return undefined;
  const sizeBytes = sizeOfParts(encodeProduceParts({ appends: [append] }));
  if (sizeBytes <= limitBytes) return undefined;
  return new CodedError(
    "MESSAGE_TOO_LARGE",
    `a batch for ${append.topic}/${append.partition} makes a request of ${sizeBytes} bytes; its ` +
      `broker takes ${limitBytes} (socket.request.max.bytes)`,
    { details: { limitBytes } },
  );
}
