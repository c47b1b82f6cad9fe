import { CodedError, present, sleep } from "@stratalog/base";
import { fetchApi, KAFKA_ERRORS, NO_UUID, type ResponseOf } from "@stratalog/kafka-protocol";
import { committedBatches } from "../core/committed-batches.ts";
import { importError } from "../core/import-error.ts";
import { labelOf, type SourcePartition } from "../core/source-info.ts";
import { checkErrorCode } from "../kafka/kafka-failure.ts";
import { leaderless, READ_COMMITTED, sourceRanges } from "../kafka/source-topics.ts";
import type { ImportSession } from "./import-session.ts";
import { inParallel } from "./in-parallel.ts";
import { fetchOffsetOf, type PartitionRead, type SourceChunk } from "./partition-read.ts";
import type { Attempt } from "./retrier.ts";
import { resolveStalls } from "./stalled-reads.ts";

type Fetched = ResponseOf<typeof fetchApi>["responses"][number]["partitions"][number];

interface Reading {
  readonly read: PartitionRead;
  readonly place: SourcePartition;
}

interface Delivery {
  readonly read: PartitionRead;
  readonly chunk: SourceChunk;
}

interface FetchLimits {
  readonly maxBytes: number;
  readonly maxWaitMs: number;
}

interface FetchOutcome {
  readonly deliveries: readonly Delivery[];
  /** Whether no read has advanced, and the source's quota is not the reason. */
  readonly isIdle: boolean;
}

const MIB = 1024 * 1024;
/**
 * The size limit of all leaders' responses together. As much again may be being stored meanwhile.
 */
const ANSWERS_BYTES = 16 * MIB;
const PARTITION_BYTES = 4 * MIB;
/**
 * How long the source may hold a fetch. The time doubles while expected records do not come,
 * because some brokers abandon a read from tiered storage when it is up.
 */
const WAIT_MS = { first: 250, max: 4_000 };
/** The pause after a response without the expected records, which the source may send at once. */
const EMPTY_PAUSE_MS = 50;
/** How long the other partitions continue after one has failed. */
const AFTER_FAILURE_MS = 1_000;
/** The last version of Fetch that takes topic names, for a source without topic ids. */
const BY_NAME = { max: 12 };

/**
 * Reads partitions from their current leaders until they reach their ends or the round's time is
 * up. A temporary failure ends the round early, and the next one continues from each read's
 * position. Rejects once rounds have failed without progress for too long. `choose` is called after
 * the metadata has been reloaded.
 */
export async function readRound(
  session: ImportSession,
  choose: () => readonly PartitionRead[],
): Promise<void> {
  const attempt = await session.refresh().then(
    () => new Round(session).run(choose()),
    (error: unknown) => ({ failure: CodedError.from(error), hasAdvanced: false }),
  );
  await session.paceRounds(attempt);
}

class Round {
  readonly #session: ImportSession;
  readonly #stalled: PartitionRead[] = [];
  #endMs: number;
  #retriable: CodedError | undefined;
  #fatal: CodedError | undefined;

  constructor(session: ImportSession) {
    this.#session = session;
    this.#endMs = session.time.clock.monotonicMs() + (session.options.roundMs ?? 5_000);
  }

  /** Rejects with a failure that must not be retried. */
  async run(reads: readonly PartitionRead[]): Promise<Attempt> {
    const offsetsBefore = reads.map(({ offset }) => offset);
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
    const byLeader = [...Map.groupBy(readings, ({ place }) => place.leaderId)];
    const maxBytes = Math.max(MIB, Math.floor(ANSWERS_BYTES / byLeader.length));
    await Promise.all(
      byLeader.map(([id, ofLeader]) => this.#readLeader(id, new Set(ofLeader), maxBytes)),
    );
    if (this.#fatal !== undefined) throw this.#fatal;
    const failure = this.#retriable ?? (await resolveStalls(this.#session, this.#stalled));
    return { failure, hasAdvanced: reads.some(({ offset }, at) => offset !== offsetsBefore[at]) };
  }

  /** Fetches from one leader. The next response is fetched while the previous one is processed. */
  async #readLeader(leaderId: number, line: Set<Reading>, maxBytes: number): Promise<void> {
    const { time, options } = this.#session;
    let delivering: Promise<unknown> = Promise.resolve();
    let hasAnswered = false;
    let isAllIdle = true;
    let maxWaitMs = WAIT_MS.first;
    try {
      do {
        const { deliveries, isIdle } = await this.#fetch(leaderId, line, { maxBytes, maxWaitMs });
        hasAnswered = true;
        isAllIdle &&= isIdle;
        await delivering;
        if (this.#fatal !== undefined) return;
        delivering = inParallel(deliveries, ({ read, chunk }) => read.take(chunk)).catch(
          // The read has already advanced past this chunk, so a retry would skip its records.
          (error: unknown) => this.#fail(error, true),
        );
        const late = isIdle ? [...line].find(isBehind) : undefined;
        maxWaitMs = late === undefined ? WAIT_MS.first : Math.min(2 * maxWaitMs, WAIT_MS.max);
        if (late === undefined) continue;
        // A broker may read only the first partition of a fetch from tiered storage, so a slow one
        // must not stay in front.
        line.delete(late);
        line.add(late);
        await sleep(time.timers, EMPTY_PAUSE_MS, options.signal);
      } while (line.size > 0 && time.clock.monotonicMs() < this.#endMs);
    } catch (error) {
      // A broker closes the connection when its SASL session expires. So after a successful fetch,
      // just end the round. A real outage makes the next round fail.
      if (hasAnswered && CodedError.from(error).retriable) this.#endIn(AFTER_FAILURE_MS);
      else this.#fail(error);
    } finally {
      await delivering;
    }
    if (isAllIdle) this.#stalled.push(...[...line].filter(isBehind).map(({ read }) => read));
  }

  async #fetch(leaderId: number, line: Set<Reading>, limits: FetchLimits): Promise<FetchOutcome> {
    const { source, time, options } = this.#session;
    const hasIds = [...line].every(({ place }) => place.topicId !== NO_UUID);
    const request = requestFor(line, limits);
    const answer = await source.call(leaderId, fetchApi, request, hasIds ? {} : BY_NAME);
    checkErrorCode(answer.errorCode, "a fetch");
    if (answer.throttleTimeMs > 0) await sleep(time.timers, answer.throttleTimeMs, options.signal);
    const results = new Map<string, Fetched>();
    for (const { topic, topicId, partitions } of answer.responses) {
      for (const each of partitions)
        results.set(`${topic || topicId}/${each.partitionIndex}`, each);
    }
    const deliveries: Delivery[] = [];
    for (const reading of Array.from(line)) {
      const { read, place } = reading;
      const fetched =
        results.get(`${place.topicId}/${place.partition}`) ?? results.get(labelOf(place));
      if (fetched === undefined) continue;
      try {
        const chunk = await this.#chunkOf(reading, fetched);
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
    return { deliveries, isIdle: deliveries.length === 0 && answer.throttleTimeMs === 0 };
  }

  /** Advances the read, and returns its next chunk. Undefined when the response has nothing new. */
  async #chunkOf(reading: Reading, fetched: Fetched): Promise<SourceChunk | undefined> {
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
    // An empty response proves no gap: the records may only be slow to come.
    if (nextOffset === fromOffset && fromOffset < fetched.lastStableOffset) return undefined;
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

function isBehind({ read }: Reading): boolean {
  return fetchOffsetOf(read) < read.stableOffset;
}

function requestFor(line: ReadonlySet<Reading>, { maxBytes, maxWaitMs }: FetchLimits) {
  const topics = [...Map.groupBy(line, ({ place }) => place.topic)].map(([topic, readings]) => ({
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
  return { maxWaitMs, minBytes: 1, maxBytes, isolationLevel: READ_COMMITTED, topics };
}
