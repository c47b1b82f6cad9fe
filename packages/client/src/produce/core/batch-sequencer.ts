import { sequenceAfter } from "@stratalog/record-batch";
import { assert, CodedError, type ErrorCode, SUBCODE } from "@stratalog/base";
import { isInDoubt, type ProduceBatch, type ProducerIdentity } from "./produce-batch.ts";
import { refusedRecordCount } from "./refused-records.ts";

/**
 * What happens to a batch that its broker refused. "follow": it was refused only because an earlier
 * batch failed, and is sent again in order. "split": parts may pass; the caller calls `replace`.
 */
export type RefusalVerdict = "retry" | "follow" | "give-up" | "split";

/** How a sequencer sends. */
export interface SequencerOptions {
  readonly isIdempotent: boolean;
  /** Batches in flight at once; the broker remembers the last five of a producer. */
  readonly maxInFlight: number;
}

/** The broker does not accept the sequence numbers; the batch may be sent again with others. */
const BROKEN_ORDER: readonly ErrorCode[] = ["OUT_OF_ORDER_SEQUENCE", "INVALID_PRODUCER_EPOCH"];

/** After these refusals one batch finds out whether there is room again, not all in flight. */
const NO_ROOM: readonly ErrorCode[] = ["THROTTLED", "NOT_ENOUGH_REPLICAS", "STORAGE_FULL"];

/** Sends of a batch whose leader does not know a setting of the topic. */
const EARLY_ATTEMPTS_MAX = 4;

/** How long a broker is trusted to remember an idle producer; it forgets one after a day. */
const KNOWN_MS = 60 * 60 * 1000;

/**
 * The batches of one producer for one partition, in order. Guarantees that records are stored in
 * the order of sending, each once:
 *
 * 1. Batches have consecutive sequence numbers; up to `maxInFlight` are in flight. Only one is
 *    allowed until a batch is stored with the identity, after a long idle time, and in a recreated
 *    topic: a broker accepts any first number from a producer that it does not know, so the second
 *    batch could be stored although the first was refused.
 * 2. After a retriable failure nothing new is sent until every batch in flight has an outcome. Then
 *    the failed ones are sent again, in order, with their old numbers. The broker answers those
 *    after the failed one as out of order, or as stored if the failed one was stored after all.
 * 3. When a batch is given up, its numbers are free again and the later batches are renumbered. But
 *    a batch that may be stored is first sent again with its old number, because a new number would
 *    store it twice.
 * 4. When the broker refuses the numbers although none is missing, or a batch that may be stored is
 *    given up, the sequencer requests a new identity and starts at 0.
 * 5. A send without an answer is a stray: it may arrive at any time, and is stored if its number is
 *    due then. So a batch with a stray is renumbered only behind a gap that nothing can fill, and
 *    with a new identity. If the stray of a batch that was given up could fill the gap, the batch
 *    is given up too.
 *
 * What is known of a batch follows from the broker's answers:
 *
 * | the batch            | may be stored                          | its numbers                  |
 * | -------------------- | -------------------------------------- | ---------------------------- |
 * | was never sent       | no                                     | may change                   |
 * | is in flight         | yes                                    | are fixed                    |
 * | was refused          | as before that send, unless the code's | are free, unless it may be   |
 * |                      | outcome is unknown                     | stored                       |
 * | got no answer: its   | yes, unless nothing can have reached   | are fixed                    |
 * | stream ended, or the | the broker                             |                              |
 * | answer is late       |                                        |                              |
 *
 * Invariant: `#batches` is in sending order; sequence numbers in it ascend without gaps, except
 * across a batch that was given up, until rule 3 closes the gap.
 */
export class BatchSequencer {
  readonly #options: SequencerOptions;
  #batches: ProduceBatch[] = [];
  #identity: ProducerIdentity | undefined;
  #nextSequence = 0;
  #inFlight = 0;
  /**
   * Until this time the broker remembers the next sequence number, because it has stored a batch
   * with this identity.
   */
  #knownUntilMs = Number.NEGATIVE_INFINITY;
  /**
   * The last batch was refused for known message ids, as all are when an import is repeated. Were
   * several in flight, the broker would search their ids only to refuse them as out of order.
   */
  #isRepeating = false;
  #topicId: string | undefined;
  /** A pending renumbering: from `#rewindSequence` (rule 3), or with a new identity (rule 4). */
  #reset: "none" | "rewind" | "new-identity" = "none";
  #rewindSequence = 0;
  /**
   * When the strays of batches that were given up with this identity could be stored. One that was
   * refused for known message ids can pass only after those have expired.
   */
  #gapFills: "never" | "after-id-window" | "any-time" = "never";
  /** The last failure that holds back later batches too, and the time of the send that had it. */
  #obstacle: { readonly error: CodedError; readonly sentMs: number } | undefined;
  /** Earliest time of the next send after a failure, on the monotonic clock. */
  retryAtMs = 0;

  constructor(options: SequencerOptions) {
    this.#options = options;
  }

  get batchCount(): number {
    return this.#batches.length;
  }

  get inFlightCount(): number {
    return this.#inFlight;
  }

  /** Whether the sequencer needs `setIdentity` before it can send. */
  get needsIdentity(): boolean {
    if (!this.#options.isIdempotent) return false;
    if (this.#identity === undefined) return true;
    return this.#reset === "new-identity" && this.#inFlight === 0 && !this.#anyMayBeStored();
  }

  /** Batches in order, oldest first. */
  batches(): readonly ProduceBatch[] {
    return this.#batches;
  }

  /** Why a batch is not stored yet: its own last failure, or that of a batch which it waits for. */
  failureOf({ lastError, createdMs }: ProduceBatch): CodedError | undefined {
    if (lastError !== undefined && !BROKEN_ORDER.includes(lastError.code)) return lastError;
    const obstacle = this.#obstacle;
    return obstacle !== undefined && obstacle.sentMs >= createdMs ? obstacle.error : lastError;
  }

  /** Sets a new identity; sequence numbers start at 0. */
  setIdentity(identity: ProducerIdentity): void {
    assert(this.#inFlight === 0 && !this.#anyMayBeStored(), "new numbers for a sent batch");
    this.#identity = identity;
    this.#knownUntilMs = Number.NEGATIVE_INFINITY;
    this.#reset = "none";
    this.#gapFills = "never";
    for (const batch of this.#batches) batch.hasStray = false;
    this.#renumber(0);
  }

  /** Reserves the sequence numbers of the next batch; −1 without an identity. */
  takeSequence(recordCount: number): number {
    if (this.#identity === undefined) return -1;
    const sequence = this.#nextSequence;
    this.#nextSequence = sequenceAfter(sequence, recordCount);
    return sequence;
  }

  /** Sets the topic's id, and says whether it is new. A recreated topic has no state of this producer. */
  follow(topicId: string): boolean {
    if (topicId === this.#topicId) return false;
    this.#topicId = topicId;
    this.#knownUntilMs = Number.NEGATIVE_INFINITY;
    return true;
  }

  /** Sends no further batch with the present identity, unless that batch may be stored already. */
  retireIdentity(): void {
    if (this.#identity !== undefined) this.#reset = "new-identity";
  }

  /** The producer id and epoch under which the batches are numbered. */
  get identity(): ProducerIdentity | undefined {
    return this.#identity;
  }

  add(batch: ProduceBatch): void {
    this.#batches.push(batch);
  }

  /**
   * Runs what must wait until no batch is in flight: retries and renumbering. `stampBatch` writes
   * changed numbers into the bytes.
   */
  settle(): void {
    if (this.#inFlight > 0) return;
    for (const batch of this.#batches) if (batch.phase === "failed") batch.phase = "ready";
    if (this.#reset !== "rewind" || this.#anyMayBeStored()) return;
    this.#reset = this.#batches.some(({ hasStray }) => hasStray) ? "new-identity" : "none";
    if (this.#reset === "none") this.#renumber(this.#rewindSequence);
  }

  /** How many batches may be in flight at present. */
  flightsMax(nowMs: number): number {
    const { isIdempotent, maxInFlight } = this.#options;
    const mayBeUnknownToBroker = isIdempotent && nowMs > this.#knownUntilMs;
    const lacksRoom = this.#obstacle !== undefined && NO_ROOM.includes(this.#obstacle.error.code);
    return mayBeUnknownToBroker || this.#isRepeating || lacksRoom ? 1 : maxInFlight;
  }

  /** The next batch to send, marked as sent; undefined when none may be sent now. */
  nextToSend(nowMs: number): ProduceBatch | undefined {
    if (nowMs < this.retryAtMs || this.needsIdentity) return undefined;
    if (this.#inFlight >= this.flightsMax(nowMs)) return undefined;
    const { isIdempotent } = this.#options;
    const isResendOnly = this.#reset !== "none" || (isIdempotent && this.#anyMayBeStored());
    for (const batch of this.#batches) {
      if (batch.phase === "sent") continue;
      // Batches that may be stored are sent first, alone, with their old numbers. The broker
      // remembers only the last few batches, so it would not recognise them after others.
      if (isResendOnly && !batch.mayBeStored) continue;
      // A failed batch waits until no batch is in flight; the batches after it wait for it.
      if (batch.phase !== "ready") return undefined;
      batch.phase = "sent";
      batch.sentMs = nowMs;
      batch.attempts++;
      this.#inFlight++;
      return batch;
    }
    return undefined;
  }

  /** Removes a stored batch. */
  onStored(batch: ProduceBatch): void {
    this.#knownUntilMs = batch.sentMs + KNOWN_MS;
    this.#isRepeating = false;
    this.#obstacle = undefined;
    // A new leader may answer while earlier batches are in flight to the old one. More batches
    // would make the broker forget those, so none is sent until they have an outcome.
    const overtakenCount = this.#options.isIdempotent ? this.#batches.indexOf(batch) : 0;
    for (let at = 0; at < overtakenCount; at++) {
      const earlier = this.#batches[at];
      if (earlier?.phase === "sent") earlier.mayBeStored = true;
    }
    this.#endFlight(batch);
    this.#remove(batch);
    // A pending renumbering (rule 3) must start after this batch, whose numbers are now used. The
    // start never moves back: the numbers before it are used too.
    const after = this.#sequenceAfter(batch);
    if (this.#reset === "rewind" && isLater(after, this.#rewindSequence)) {
      this.#rewindSequence = after;
    }
  }

  /** Handles an error that the broker returned. After "give-up", `lastError` has the reason. */
  onRefused(batch: ProduceBatch, error: CodedError): RefusalVerdict {
    const isFirst = this.#batches[0] === batch;
    this.#fail(batch, error);
    if (this.#options.isIdempotent && BROKEN_ORDER.includes(error.code)) {
      return this.#onBrokenOrder(batch, { isFirst, error });
    }
    if (error.outcomeUnknown) batch.mayBeStored = true;
    // The client saw the topic's setting before it sent, so the leader may only be behind.
    const isEarly = error.details["subcode"] === SUBCODE.settingMissing;
    if (error.retriable || (isEarly && batch.attempts < EARLY_ATTEMPTS_MAX)) return "retry";
    // Whatever the refusal is, it may be meant for only one of the appends that share the batch.
    if ((batch.appends?.length ?? 0) > 1) return "split";
    const isDivisible = batch.recordCount > 1 && batch.condition === undefined;
    // A topic may refuse single records. The others must not fail with them.
    const refusedCount = refusedRecordCount(error.details);
    const isPartlyRefused = refusedCount > 0 && refusedCount < batch.recordCount;
    if ((error.code === "MESSAGE_TOO_LARGE" || isPartlyRefused) && isDivisible) return "split";
    this.giveUp(batch);
    return "give-up";
  }

  /**
   * Handles a sent batch that gets no answer; it is sent again, whatever ended its stream. `error`
   * tells whether anything can have reached the broker.
   */
  onUnanswered(batch: ProduceBatch, error: CodedError): void {
    this.#fail(batch, error);
    if (error.outcomeUnknown) batch.mayBeStored = batch.hasStray = true;
  }

  /**
   * Replaces a refused batch by smaller ones, with the same records and the
   * same numbers. If an earlier send of the whole batch was stored after all, the broker refuses
   * the parts because their numbers are used; if a part is stored, it refuses the whole.
   */
  replace(batch: ProduceBatch, parts: readonly ProduceBatch[]): void {
    const index = this.#batches.indexOf(batch);
    assert(
      index >= 0 && batch.phase !== "sent",
      "replacing a batch that is not here, or on its way",
    );
    let { sequence } = batch;
    for (const part of parts) {
      part.sequence = sequence;
      part.mayBeStored = batch.mayBeStored;
      part.hasStray = batch.hasStray;
      part.attempts = batch.attempts;
      part.lastError = batch.lastError;
      part.phase = "failed";
      if (sequence >= 0) sequence = this.#sequenceAfter(part);
    }
    this.#batches.splice(index, 1, ...parts);
  }

  /**
   * Replaces a batch that was refused for message ids or conditions by the records that are left of
   * it. No earlier send of it is stored. The numbers follow rule 3.
   *
   * `mayArrive`: an earlier send could still arrive and pass. The rest then keeps the batch's first
   * number, so that the broker stores at most one of the two.
   */
  shrink(batch: ProduceBatch, rest: ProduceBatch | undefined, mayArrive = false): void {
    const index = this.#batches.indexOf(batch);
    this.#endFlight(batch);
    this.#isRepeating = true;
    const hasStray = mayArrive && batch.hasStray;
    if (rest !== undefined) {
      const { sequence, attempts } = batch;
      Object.assign(rest, {
        sequence,
        attempts,
        hasStray,
        mayBeStored: mayArrive,
        phase: "failed",
      });
      this.#batches.splice(index + 1, 0, rest);
    } else if (hasStray && this.#gapFills === "never") this.#gapFills = "after-id-window";
    this.#drop(batch, mayArrive && rest === undefined);
  }

  /** Drops a batch that is not in flight; its numbers must not leave a gap. */
  giveUp(batch: ProduceBatch): void {
    assert(batch.phase !== "sent", "giving up a batch that is on its way");
    if (batch.hasStray) this.#gapFills = "any-time";
    this.#drop(batch, isInDoubt(batch));
  }

  #drop(batch: ProduceBatch, mayUseNumbers: boolean): void {
    this.#remove(batch);
    if (!this.#options.isIdempotent || batch.sequence < 0) return;
    if (mayUseNumbers) this.#reset = "new-identity";
    if (this.#reset !== "none") return;
    this.#reset = "rewind";
    this.#rewindSequence = batch.sequence;
  }

  /**
   * Handles refused sequence numbers. An earlier batch or a pending renumbering may explain the
   * refusal; otherwise rule 4 applies.
   */
  #onBrokenOrder(
    batch: ProduceBatch,
    { isFirst, error }: { readonly isFirst: boolean; readonly error: CodedError },
  ): RefusalVerdict {
    const { expected } = error.details;
    if (isInDoubt(batch) && typeof expected === "number" && isLater(expected, batch.sequence)) {
      // An earlier send used the numbers, with other bytes.
      this.giveUp(batch);
      return "give-up";
    }
    if (isFirst && batch.hasStray) return this.#onGapBeforeStray(batch);
    batch.mayBeStored = false;
    if (this.#reset !== "none" || !isFirst) return "follow";
    this.#reset = "new-identity";
    return "retry";
  }

  /** Applies rule 5 to the first batch, whose gap no batch of this sequencer will fill. */
  #onGapBeforeStray(batch: ProduceBatch): RefusalVerdict {
    // A batch's own ids keep its stray out for a whole window.
    const isSafe =
      this.#gapFills === "never" || (this.#gapFills === "after-id-window" && batch.hasIds);
    if (isSafe) {
      batch.mayBeStored = batch.hasStray = false;
      this.#reset = "new-identity";
      return "follow";
    }
    batch.lastError = new CodedError(
      "OUTCOME_UNKNOWN",
      "a batch got no answer, and an earlier one was given up. Both may still be stored, so " +
        "sending it again could store it twice",
    );
    this.giveUp(batch);
    return "give-up";
  }

  #fail(batch: ProduceBatch, error: CodedError): void {
    this.#endFlight(batch);
    batch.lastError = error;
    if (error.retriable) this.#obstacle = { error, sentMs: batch.sentMs };
  }

  /** Ends a batch's flight. It counts as failed unless the caller removes it. */
  #endFlight(batch: ProduceBatch): void {
    if (batch.phase === "sent") this.#inFlight--;
    batch.phase = "failed";
  }

  #remove(batch: ProduceBatch): void {
    const index = this.#batches.indexOf(batch);
    if (index >= 0) this.#batches.splice(index, 1);
    // The next batch's number may be due now, so an earlier refusal says nothing about its stray.
    const first = this.#batches[0];
    if (first?.hasStray === true) first.mayBeStored = true;
  }

  /** Whether a batch may be in the log already, because one of its sends had no known outcome. */
  #anyMayBeStored(): boolean {
    for (const { mayBeStored, attempts } of this.#batches) {
      if (mayBeStored) return true;
      // Batches are sent in order, so none after this one was ever sent.
      if (attempts === 0) return false;
    }
    return false;
  }

  #sequenceAfter(batch: ProduceBatch): number {
    return sequenceAfter(batch.sequence, batch.recordCount);
  }

  #renumber(firstSequence: number): void {
    let sequence = firstSequence;
    for (const batch of this.#batches) {
      batch.sequence = sequence;
      sequence = this.#sequenceAfter(batch);
    }
    this.#nextSequence = sequence;
  }
}

/**
 * Compares sequence numbers, which wrap at 2^31. Those of one sequencer are less than 2^30 apart.
 */
function isLater(sequence: number, than: number): boolean {
  const distance = sequence - than;
  return distance > 0 ? distance < 2 ** 30 : distance < -(2 ** 30);
}
