import { CodedError, groupBy, present, sleep } from "@stratalog/base";
import { fetchApi, KAFKA_ERRORS, NO_UUID, type ResponseOf } from "@stratalog/kafka-protocol";
import { committedBatches } from "../core/committed-batches.ts";
import { importError } from "../core/import-error.ts";
import { labelOf, type SourcePartition } from "../core/source-facts.ts";
import { checkErrorCode } from "../kafka/kafka-failure.ts";
import { leaderless, READ_COMMITTED, sourceRanges } from "../kafka/source-topics.ts";
import type { ImportSession } from "./import-session.ts";
import { inParallel } from "./in-parallel.ts";
import type { PartitionRead, SourceChunk } from "./partition-read.ts";

type Fetched = ResponseOf<typeof fetchApi>["responses"][number]["partitions"][number];

interface Reading {
  readonly read: PartitionRead;
  readonly place: SourcePartition;
}

interface Delivery {
  readonly read: PartitionRead;
  readonly chunk: SourceChunk;
}

const MIB = 1024 * 1024;
/**
 * The size limit of all leaders' responses together. As much again may be being stored meanwhile.
 */
const ANSWERS_BYTES = 16 * MIB;
const PARTITION_BYTES = 4 * MIB;
const WAIT_MS = 250;
/** How long the other partitions continue after one has failed. */
const AFTER_FAILURE_MS = 1_000;
/** The last version of Fetch that takes topic names, for a source without topic ids. */
const BY_NAME = { max: 12 };

/**
 * Reads partitions from their current leaders until they reach their ends or the round's time is
 * up. If the source fails, the round is retried from each read's position. `choose` is called for
 * every attempt, after the metadata has been reloaded.
 */
export async function readRound(
  session: ImportSession,
  choose: () => readonly PartitionRead[],
): Promise<void> {
  const fatal = await session.retrier.retry(async () => {
    await session.refresh();
    return await new Round(session).run(choose());
  });
  if (fatal !== undefined) throw fatal;
}

class Round {
  readonly #session: ImportSession;
  #endMs: number;
  #retriable: CodedError | undefined;
  #fatal: CodedError | undefined;

  constructor(session: ImportSession) {
    this.#session = session;
    this.#endMs = session.time.clock.monotonicMs() + (session.options.roundMs ?? 5_000);
  }

  /** Rejects with a temporary failure, so that it is retried. Resolves to a permanent one. */
  async run(reads: readonly PartitionRead[]): Promise<CodedError | undefined> {
    const readings = reads.filter(isUnfinished).flatMap((read) => {
      try {
        const place = this.#session.current(read.sourceTopic).partitions[read.partition];
        if (place === undefined || place.leaderId < 0) throw leaderless(read);
        return [{ read, place }];
      } catch (error) {
        this.#fail(error);
        return [];
      }
    });
    const byLeader = [...groupBy(readings, ({ place }) => place.leaderId)];
    const maxBytes = Math.max(MIB, Math.floor(ANSWERS_BYTES / byLeader.length));
    await Promise.all(byLeader.map(([id, led]) => this.#readLeader(id, new Set(led), maxBytes)));
    if (this.#fatal === undefined && this.#retriable !== undefined) throw this.#retriable;
    return this.#fatal;
  }

  /** Fetches from one leader. The next response is fetched while the previous one is processed. */
  async #readLeader(leaderId: number, line: Set<Reading>, maxBytes: number): Promise<void> {
    let delivering: Promise<unknown> = Promise.resolve();
    let hasAnswered = false;
    try {
      do {
        const deliveries = await this.#fetch(leaderId, line, maxBytes);
        hasAnswered = true;
        await delivering;
        if (this.#fatal !== undefined) return;
        delivering = inParallel(deliveries, ({ read, chunk }) => read.take(chunk)).catch(
          // The read has already advanced past this chunk, so a retry would skip its records.
          (error: unknown) => this.#fail(error, true),
        );
      } while (line.size > 0 && this.#session.time.clock.monotonicMs() < this.#endMs);
    } catch (error) {
      // A broker closes the connection when its SASL session expires. So after a successful fetch,
      // just end the round. A real outage makes the next round fail.
      if (hasAnswered && CodedError.from(error).retriable) this.#endIn(AFTER_FAILURE_MS);
      else this.#fail(error);
    } finally {
      await delivering;
    }
  }

  async #fetch(leaderId: number, line: Set<Reading>, maxBytes: number): Promise<Delivery[]> {
    const { source, time, options } = this.#session;
    const hasIds = [...line].every(({ place }) => place.topicId !== NO_UUID);
    const request = requestFor(line, maxBytes);
    const answer = await source.call(leaderId, fetchApi, request, hasIds ? {} : BY_NAME);
    checkErrorCode(answer.errorCode, "a fetch");
    if (answer.throttleTimeMs > 0) await sleep(time.timers, answer.throttleTimeMs, options.signal);
    const results = new Map<string, Fetched>();
    for (const { topic, topicId, partitions } of answer.responses) {
      for (const each of partitions)
        results.set(`${topic || topicId}/${each.partitionIndex}`, each);
    }
    const isIdle = answer.throttleTimeMs === 0 && [...results.values()].every(isEmpty);
    const deliveries: Delivery[] = [];
    for (const reading of Array.from(line)) {
      const { read, place } = reading;
      const fetched =
        results.get(`${place.topicId}/${place.partition}`) ?? results.get(labelOf(place));
      if (fetched === undefined) continue;
      try {
        const chunk = await this.#chunkOf(reading, fetched, isIdle);
        if (chunk !== undefined) deliveries.push({ read, chunk });
        else if (read.offset < read.stableOffset) continue;
        // A broker fills its response in request order, and sends an oversized batch only in first
        // place. So move this partition to the back, which brings the ones that got nothing, and
        // their topics, to the front.
        line.delete(reading);
        if (isUnfinished(read)) line.add(reading);
      } catch (error) {
        line.delete(reading);
        this.#fail(error);
      }
    }
    return deliveries;
  }

  /** Advances the read, and returns its next chunk. Undefined when the response has nothing new. */
  async #chunkOf(
    reading: Reading,
    fetched: Fetched,
    isIdle: boolean,
  ): Promise<SourceChunk | undefined> {
    const { read } = reading;
    const label = labelOf(read);
    if (fetched.errorCode === KAFKA_ERRORS.OFFSET_OUT_OF_RANGE)
      return await this.#handleOutOfRange(reading);
    checkErrorCode(fetched.errorCode, `to read ${label}`);
    const fromOffset = fetchOffsetOf(read);
    const { endOffset: sharedOffset } = fetched.divergingEpoch;
    if (sharedOffset >= 0) throw lostRecords(`${label} has changed from offset ${sharedOffset} on`);
    const records = fetched.records ?? new Uint8Array();
    const aborted = fetched.abortedTransactions ?? [];
    const { batches, nextOffset, lastEpoch } = committedBatches({
      label,
      fromOffset,
      records,
      aborted,
    });
    const hasNewStart = fetched.logStartOffset > read.startOffset;
    read.startOffset = Math.max(read.startOffset, fetched.logStartOffset);
    read.stableOffset = Math.max(read.stableOffset, fetched.lastStableOffset);
    // Offsets count as a gap only when later records arrive, or the source has deleted them.
    if (nextOffset === fromOffset && fromOffset < fetched.lastStableOffset) {
      if (!isIdle) return undefined;
      const message = `the source sends nothing of ${label} from offset ${fromOffset} on`;
      throw importError("OFFSET_NOT_AVAILABLE", message);
    }
    if (nextOffset === read.offset && !hasNewStart) return undefined;
    if (nextOffset > read.offset) read.lastEpoch = lastEpoch;
    read.offset = nextOffset;
    return { fromOffset, nextOffset, batches, startOffset: read.startOffset };
  }

  /**
   * Handles OFFSET_OUT_OF_RANGE: throws if the read is above the source's end, and otherwise moves
   * it up to the source's start.
   */
  async #handleOutOfRange({ read, place }: Reading): Promise<undefined> {
    const label = labelOf(place);
    const range = present((await sourceRanges(this.#session.source, [place])).get(label), label);
    checkNotAhead(label, read.offset, range.endOffset);
    // Kafka gives the same error for an epoch that it cannot look up.
    read.lastEpoch = -1;
    if (range.startOffset <= fetchOffsetOf(read)) {
      checkErrorCode(KAFKA_ERRORS.OFFSET_OUT_OF_RANGE, `to read ${label}`);
    }
    read.startOffset = range.startOffset;
    return undefined;
  }

  #fail(thrown: unknown, isFatal = false): void {
    const error = CodedError.from(thrown);
    if (isFatal || !error.retriable) this.#fatal ??= error;
    else this.#retriable ??= error;
    this.#endIn(this.#fatal === undefined ? AFTER_FAILURE_MS : 0);
  }

  #endIn(leftMs: number): void {
    this.#endMs = Math.min(this.#endMs, this.#session.time.clock.monotonicMs() + leftMs);
  }
}

/** Whether a read has not reached its end. */
export function isUnfinished({ offset, endOffset }: PartitionRead): boolean {
  return offset < endOffset;
}

/** Throws if the source now ends below what it has already served, as after an unclean election. */
export function checkNotAhead(label: string, offset: number, sourceEndOffset: number): void {
  if (offset <= sourceEndOffset) return;
  throw lostRecords(`${label} ends at ${offset} here, but at ${sourceEndOffset}`);
}

function lostRecords(problem: string): CodedError {
  const advice = "which has lost records: delete the topic here, and import it again";
  return importError("OFFSET_OUT_OF_RANGE", `${problem} in the source, ${advice}`);
}

function fetchOffsetOf({ offset, startOffset }: PartitionRead): number {
  return Math.max(offset, startOffset);
}

function isEmpty({ records }: Fetched): boolean {
  return records === null || records.length === 0;
}

function requestFor(line: ReadonlySet<Reading>, maxBytes: number) {
  const topics = [...groupBy(line, ({ place }) => place.topic)].map(([topic, readings]) => ({
    topic,
    topicId: readings[0]?.place.topicId ?? NO_UUID,
    partitions: readings.map(({ read, place }) => ({
      partition: place.partition,
      currentLeaderEpoch: place.leaderEpoch,
      fetchOffset: fetchOffsetOf(read),
      lastFetchedEpoch: read.offset < read.startOffset ? -1 : read.lastEpoch,
      partitionMaxBytes: Math.min(maxBytes, PARTITION_BYTES),
    })),
  }));
  return { maxWaitMs: WAIT_MS, minBytes: 1, maxBytes, isolationLevel: READ_COMMITTED, topics };
}
