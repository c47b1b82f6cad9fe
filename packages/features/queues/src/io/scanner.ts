import { CodedError } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import { endOffsetOf } from "@stratalog/record-batch";
import { scanPlainBatch, type ScanRequest, type ScanResult } from "../core/batch-scan.ts";
import { admit, newRecordsScan, nextScan } from "../core/intake.ts";
import { hasSpareAttempts, proposedScan } from "../core/proposed-scan.ts";
import type { QueueDraft } from "../core/queue-draft.ts";
import type { ArchivedJobs } from "./archived-jobs.ts";
import type { JobRecords } from "./job-records.ts";
import type { UniqueKeys } from "./unique/unique-keys.ts";

const FAILED_PAUSE_MS = 1_000;

interface ScannerTools {
  readonly records: JobRecords;
  readonly archived: ArchivedJobs;
  readonly keys: UniqueKeys | undefined;
}

/**
 * Turns the records below the stable offset into jobs of one queue, one read at a time. An aborted
 * record never becomes a job. Only `scanProposed` passes that offset.
 */
export class Scanner {
  readonly #context: PartContext;
  readonly #draft: QueueDraft;
  readonly #records: JobRecords;
  readonly #archived: ArchivedJobs;
  readonly #keys: UniqueKeys | undefined;
  readonly #wake: () => void;
  #isBusy = false;
  #isClosed = false;
  #nextRound: PromiseWithResolvers<void> | undefined;

  /** `wake` must schedule a call of `step` for the end of the event-loop iteration. */
  constructor(
    context: PartContext,
    draft: QueueDraft,
    { records, archived, keys }: ScannerTools,
    wake: () => void,
  ) {
    this.#context = context;
    this.#draft = draft;
    this.#records = records;
    this.#archived = archived;
    this.#keys = keys;
    this.#wake = wake;
  }

  /** Starts a read if there is anything to scan. A read from memory finishes within the call. */
  step(): void {
    if (this.#isBusy) return;
    const request = this.#next();
    // Wake those who wait for a read that another queue's entries or a deletion have ruled out.
    if (request === undefined) return this.#endRound();
    this.#isBusy = true;
    void this.#scan(request);
  }

  /**
   * Scans consecutive batches that are not committed yet. The result follows them in the log, so it
   * never commits without them. A batch that cannot be decided now is left to `step`.
   */
  scanProposed(batches: readonly Uint8Array[]): void {
    if (this.#isBusy) return;
    const draft = this.#draft;
    for (const batch of batches) {
      const request = proposedScan(draft, batch);
      const result = request && scanPlainBatch(batch, request);
      if (result === undefined || !hasSpareAttempts(draft, result)) return;
      admit(draft, result, this.#context.clock.wallMs());
    }
  }

  /** Whether the records below `offset` are scanned, or a limit prevents scanning them. */
  hasReached(offset: number): boolean {
    return this.#isClosed || this.#draft.state.scannedTo >= offset || this.#next() === undefined;
  }

  /** Resolves when a read has ended or failed, or none is needed. */
  nextRound(): Promise<void> {
    this.#wake();
    return (this.#nextRound ??= Promise.withResolvers<void>()).promise;
  }

  close(): void {
    this.#isClosed = true;
    this.#endRound();
  }

  #next(): ScanRequest | undefined {
    const { state, clock } = this.#context;
    return nextScan(this.#draft, state.stableOffset, clock.wallMs(), this.#archived.postponedBelow);
  }

  async #scan(request: ScanRequest): Promise<void> {
    const { state, deadlines, logger } = this.#context;
    try {
      const reading = this.#read(request);
      const read = reading instanceof Promise ? await reading : reading;
      if (read === undefined) return this.#resume();
      const batches = read.kind === "batches" ? read.batches : [];
      for (const stored of batches) {
        const isAborted = state.transactions.isAborted(stored);
        const opening = isAborted ? stored : this.#records.plain(stored);
        const plain = opening instanceof Promise ? await opening : opening;
        const rest = this.#restOf(request);
        if (rest === undefined) break;
        const result = isAborted ? noJobs(stored) : scanPlainBatch(plain, rest);
        const admitting = result.endOffset <= rest.fromOffset || this.#admit(result);
        if (admitting !== true && !(await admitting)) break;
        if (result.endOffset < endOffsetOf(stored, 0) || result.endOffset >= rest.endOffset) break;
      }
      if (read.kind === "batches" && batches.length === 0) this.#skipOffsetGap(read.nextOffset);
      this.#resume();
    } catch (error) {
      if (this.#isClosed) return;
      const { name: queue } = this.#draft.definition;
      const fields = { partition: state.name, queue, reason: CodedError.from(error).message };
      logger.warn(fields, "a queue could not read its records; retrying");
      deadlines.add(FAILED_PAUSE_MS, () => this.#resume());
    }
  }

  /** Returns false if the records must be scanned again. */
  #admit(result: ScanResult): boolean | Promise<boolean> {
    if (this.#keys !== undefined) return this.#keys.admit(result);
    admit(this.#draft, result, this.#context.clock.wallMs());
    return true;
  }

  /** Folded jobs can be postponed. New records cannot, because they are scanned in order. */
  #read({ fromOffset: offset, endOffset, isRepeated }: ScanRequest) {
    const read = () => this.#records.batchesFrom(offset);
    return isRepeated ? this.#archived.read([{ offset, count: endOffset - offset }], read) : read();
  }

  /**
   * Recomputes a request during its scan, since records may have been deleted or a limit reached.
   */
  #restOf(request: ScanRequest): ScanRequest | undefined {
    if (this.#isClosed) return undefined;
    if (request.isRepeated) return request;
    return newRecordsScan(this.#draft, this.#context.state.stableOffset);
  }

  /** Skips offsets that have no records, for example because the topic used to be compacted. */
  #skipOffsetGap(endOffset: number): void {
    if (this.#isClosed || endOffset <= this.#draft.state.scannedTo) return;
    admit(this.#draft, { found: [], endOffset }, this.#context.clock.wallMs());
  }

  #resume(): void {
    this.#isBusy = false;
    this.#endRound();
    this.#wake();
  }

  #endRound(): void {
    this.#nextRound?.resolve();
    this.#nextRound = undefined;
  }
}

function noJobs(batch: Uint8Array): ScanResult {
  return { found: [], endOffset: endOffsetOf(batch, 0) };
}
