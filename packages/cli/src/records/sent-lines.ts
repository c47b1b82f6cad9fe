import { CodedError } from "@stratalog/base";
import type { Producer, ProducerRecord } from "@stratalog/client";
import { formatCount, formatCounted } from "../output/figures.ts";
import type { LineSet } from "../shared/line-set.ts";

/** More lines in flight do not raise the throughput. */
const PENDING_MAX = 50_000;
/** If each line can be a batch, more could wait for longer than the delivery timeout. */
const PENDING_BATCHES_MAX = 2_000;
/** Half of a producer's buffer: with a full buffer each further line would cost a promise. */
const BUFFERED_BYTES_MAX = 16 * 1024 * 1024;
/** Limit on the ranges in a suggested `--lines` option, which must be short enough to copy. */
const RANGES_MAX = 10;
/** The producer keeps a tag in 32 bits, and an input may have more lines. */
const TAG_MAX = 2 ** 31 - 1;

/** Receives the place of each acknowledged line. */
export type PlaceListener = (partition: number, offset: number) => void;

type EnqueueOptions = NonNullable<Parameters<Producer["enqueue"]>[1]>;

interface SendingOptions {
  readonly onPlace?: PlaceListener | undefined;
  /** Whether lines with different timestamps must not share a batch. */
  readonly batchPerTimestamp?: boolean;
}

/**
 * Lines share a waiter, whose tag counts from its first line. An object for each line in flight
 * would be copied by every collection of young objects.
 */
interface SharedOptions extends EnqueueOptions {
  readonly waiter: EnqueueOptions["waiter"] & { readonly firstLine: number; tag: number };
}

/** Sends lines and keeps their outcomes, so that a second run can leave out the stored ones. */
export class SentLines {
  readonly #producer: Pick<Producer, "bufferedBytes" | "enqueue">;
  readonly #onPlace: PlaceListener | undefined;
  readonly #batchPerTimestamp: boolean;
  readonly #pendingMax: number;
  readonly #failedLines: number[] = [];
  #shared: SharedOptions;
  #storedCount = 0;
  #duplicateCount = 0;
  #firstStored: { readonly partition: number; readonly offset: number } | undefined;
  /** Failed lines that the broker may have stored nevertheless. */
  #unsureCount = 0;
  #pendingCount = 0;
  /** Resolves when the next line in flight is stored or fails. */
  #change: PromiseWithResolvers<void> | undefined;
  #failure: CodedError | undefined;

  constructor(producer: Pick<Producer, "bufferedBytes" | "enqueue">, options: SendingOptions = {}) {
    this.#producer = producer;
    this.#onPlace = options.onPlace;
    this.#batchPerTimestamp = options.batchPerTimestamp ?? false;
    this.#pendingMax = this.#batchPerTimestamp ? PENDING_BATCHES_MAX : PENDING_MAX;
    this.#shared = this.#optionsFrom(0);
  }

  /** Number of lines in flight. */
  get pendingCount(): number {
    return this.#pendingCount;
  }

  /** Number of acknowledged lines, with the duplicates. */
  get storedCount(): number {
    return this.#storedCount;
  }

  /** Number of lines whose message id the topic had already. */
  get duplicateCount(): number {
    return this.#duplicateCount;
  }

  /** Where the first acknowledged line is. */
  get firstStored(): { readonly partition: number; readonly offset: number } | undefined {
    return this.#firstStored;
  }

  /** The first reason for which a line was not stored. */
  get failure(): CodedError | undefined {
    return this.#failure;
  }

  /** Whether sending all lines again could store some twice. */
  get mayHaveStored(): boolean {
    return this.#storedCount + this.#unsureCount > 0;
  }

  /** Sends the record of a line. `backpressure` tells when to send the next one. */
  send(line: number, record: ProducerRecord): void {
    this.#pendingCount++;
    if (line - this.#shared.waiter.firstLine > TAG_MAX) this.#shared = this.#optionsFrom(line);
    const { waiter } = this.#shared;
    waiter.tag = line - waiter.firstLine;
    try {
      // `enqueue` returns a promise only when the producer cannot take the record at once.
      const admission = this.#producer.enqueue(record, this.#shared);
      if (admission !== undefined) this.#awaitAdmission(line, admission);
    } catch (error) {
      this.#onFailed(line, CodedError.from(error));
    }
  }

  /** Counts a line that is not sent, because the topic has its message id. */
  skipDuplicate(): void {
    this.#storedCount++;
    this.#duplicateCount++;
  }

  /**
   * Returns nothing while there is room for another line, else a promise that resolves when there
   * is.
   */
  backpressure(): void | Promise<void> {
    if (!this.#hasRoom) return this.#until(() => this.#hasRoom);
  }

  /** Resolves when no line is in flight. */
  settled(): Promise<void> {
    return this.#until(() => this.#pendingCount === 0);
  }

  /**
   * Says how many lines are stored, and suggests a `--lines` option for a second run. The option
   * covers the failed lines and the unsent ones, which are the lines of `wanted` from `next` on.
   */
  describe(wanted: LineSet, next: number): string {
    const stored = `${formatCounted(this.#storedCount, "record")} stored`;
    const missing = wanted.rest(this.#failedLines, next);
    if (missing.rangeCount === 0 || !this.mayHaveStored) return stored;
    const isExact = missing.rangeCount <= RANGES_MAX;
    // With too many ranges, the option covers all lines from the first failure on, stored or not.
    const rest = isExact ? missing : wanted.rest([], Math.min(...this.#failedLines));
    const twice = this.#unsureCount + (isExact ? 0 : this.#storedCount);
    return (
      `${stored}; --lines ${rest.toString()} sends the rest` +
      (twice > 0 ? ` and may store up to ${formatCount(twice)} twice` : "")
    );
  }

  /** The producer reads the tag when it takes the record, so later lines need another waiter. */
  #awaitAdmission(line: number, admission: Promise<void>): void {
    this.#shared = this.#optionsFrom(line);
    admission.catch((error: unknown) => this.#onFailed(line, CodedError.from(error)));
  }

  #optionsFrom(firstLine: number): SharedOptions {
    const onFailed = (error: CodedError, tag: number): void =>
      this.#onFailed(firstLine + tag, error);
    const waiter = { firstLine, tag: 0, onStored: this.#onStored, onFailed };
    return { waiter, batchPerTimestamp: this.#batchPerTimestamp };
  }

  readonly #onStored = (
    { partition }: { readonly partition: number },
    offset: number,
    _tag: number,
    isDuplicate = false,
  ): void => {
    if (isDuplicate) this.#duplicateCount++;
    this.#firstStored ??= { partition, offset };
    this.#onPlace?.(partition, offset);
    this.#storedCount++;
    this.#settleOne();
  };

  #onFailed(line: number, error: CodedError): void {
    this.#failure ??= error.code === "MESSAGE_TOO_LARGE" ? tooLarge(line, error) : error;
    this.#failedLines.push(line);
    if (error.outcomeUnknown) this.#unsureCount++;
    this.#settleOne();
  }

  #settleOne(): void {
    this.#pendingCount--;
    this.#change?.resolve();
    this.#change = undefined;
  }

  get #hasRoom(): boolean {
    // The first line goes alone, so that no others pile up while the producer looks up the topic.
    if (this.#storedCount === 0) return this.#pendingCount === 0;
    return (
      this.#pendingCount < this.#pendingMax && this.#producer.bufferedBytes < BUFFERED_BYTES_MAX
    );
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!condition()) {
      this.#change ??= Promise.withResolvers();
      await this.#change.promise;
    }
  }
}

/** Adds the line to the error. MESSAGE_TOO_LARGE is the only failure that a line causes itself. */
function tooLarge(line: number, cause: CodedError): CodedError {
  const { code, message, details } = cause;
  return new CodedError(code, `line ${line} of the input: ${message}`, { details, cause });
}
