import { CodedError, slowestWallMs } from "@stratalog/base";
import type { BatchRange } from "@stratalog/log-store";
import {
  type ArchivedRecords,
  type ArchiveStatus,
  type PartContext,
  type Reupload,
  type PartitionReplica,
  retentionStart,
  type VerifiedStep,
  type VerifyRequest,
} from "@stratalog/partition";
import type { ArchiveSettings } from "../core/archive-settings.ts";
import { type ArchiveState, remainingAhead, replicatedFrom } from "../core/archive-state.ts";
import {
  UploadBacklog,
  bytesBetween,
  shortDiskStart,
  waitingBytes,
  writtenByMs,
} from "../core/backlog.ts";
import type { QueueProgress } from "../core/object-format.ts";
import type { ArchivePlace } from "../core/object-name.ts";
import { proposeToArchive } from "./archive-context.ts";
import { ArchiveEnding } from "./archive-ending.ts";
import { ArchiveLeader } from "./archive-leader.ts";
import { ArchiveReader } from "./archive-reader.ts";
import { AHEAD_MS_MAX, findArchivedTime, objectBelow } from "./archived-times.ts";
import type { Bucket } from "./bucket.ts";
import { StoredPartition } from "./stored-partition.ts";
import { uncheckedStep, ArchiveVerifier } from "./archive-verifier.ts";

const NO_STORE = "this broker has no remote.storage.url, and the topic is archived";
const LACKS_RECORDS =
  "the store was replaced, and the leader lacks the oldest records: it waits until a replica " +
  "that has them can lead, or until all replicas report that they lack them too";
/** A reader's listings are dropped after this time without a read. */
const READER_IDLE_MS = 120_000;
/** An upload counts as overdue this long after its interval. Elections and retries take less. */
const OVERDUE_MS = 60_000;

/** What the archive of a replica needs besides its partition. */
export interface ArchiveOptions {
  readonly clusterId: string;
  readonly topicId: string;
  /** Undefined on a broker without a store. */
  readonly bucket: Bucket | undefined;
  /**
   * Whether the disk is nearly full. Archived records are then dropped regardless of local
   * retention.
   */
  readonly isDiskShort: () => boolean;
  readonly queues: () => QueueProgress;
  /**
   * The generations below this one were in a store that is lost. It is no setting, because it must
   * never be older than the id of the bucket's store.
   */
  readonly firstGeneration?: () => number;
}

interface ArchiveHost {
  /** The records below this offset were stored before the topic had this generation. */
  readonly earlierOffset: number;
  settings(): ArchiveSettings;
  replica(): Pick<
    PartitionReplica,
    "proposedStartOffset" | "proposeLogStart" | "forgetBelow" | "announceRecords"
  >;
  onDeleted(offset: number): void;
}

/**
 * One generation of a replica's archive. On every replica it serves reads and drops archived
 * segments from the disk. On the leader it also runs the uploads and deletions.
 */
export class RunningArchive implements ArchivedRecords {
  state: ArchiveState;
  readonly #context: PartContext;
  readonly #options: ArchiveOptions;
  readonly #host: ArchiveHost;
  readonly #place: ArchivePlace;
  readonly #backlog = new UploadBacklog();
  #leading = new AbortController();
  /** The monotonic time at which this replica began its work as the leader. */
  #ledSinceMs: number | undefined;
  #leader: ArchiveLeader | undefined;
  #ending: ArchiveEnding | undefined;
  #reader: ArchiveReader | undefined;
  #verifier: ArchiveVerifier | undefined;
  #isRenewing = false;

  constructor(
    context: PartContext,
    options: ArchiveOptions,
    state: ArchiveState,
    host: ArchiveHost,
  ) {
    this.#context = context;
    this.#options = options;
    this.state = state;
    this.#host = host;
    this.#place = {
      topicId: options.topicId,
      partition: context.state.partition,
      generation: state.turn,
    };
  }

  get startOffset(): number {
    return this.state.startOffset;
  }

  get droppableOffset(): number {
    const isSafe = !this.state.isWhole && this.#options.bucket?.isVerified === true;
    return isSafe && !this.#isLost ? this.state.endOffset : 0;
  }

  get segments() {
    if (this.state.isWhole || this.#isEnding) return undefined;
    const { log, highWatermark } = this.#context.state;
    const localBytes = bytesBetween(log.segments(), this.state.endOffset, highWatermark);
    return this.#leader?.oldest?.segments(this.state, localBytes) ?? [];
  }

  /** The leader's work, while this replica does it. */
  get leader(): ArchiveLeader | undefined {
    return this.#leader;
  }

  get reupload(): Reupload | undefined {
    const { endOffset, lostEndOffset = 0 } = this.state;
    if (endOffset >= lostEndOffset) return undefined;
    return this.#context.state.log.logStartOffset > endOffset ? "lacks-records" : "has-records";
  }

  get status(): ArchiveStatus {
    const { state: replica } = this.#context;
    const { endOffset, isWhole } = this.state;
    const { isOn, isPaused, uploadIntervalMs } = this.#host.settings();
    const segments = replica.log.segments();
    const { pendingMs, archivableMs } = this.#oldestWait();
    const lack = this.reupload === "lacks-records" ? LACKS_RECORDS : undefined;
    const own = lack ?? this.#leader?.trouble ?? this.#ending?.trouble ?? this.#reader?.trouble;
    const isOverdue = isOn && !isPaused && archivableMs > uploadIntervalMs + OVERDUE_MS;
    return {
      endOffset,
      localStartOffset: replica.log.logStartOffset,
      sizeBytes: this.startOffset >= endOffset ? 0 : this.#leader?.sizeBytes,
      pendingBytes: waitingBytes(segments, replica.log.sizeBytes, endOffset, replica.highWatermark),
      pendingMs: Math.round(pendingMs),
      isOverdue,
      overdueReason: isOverdue ? this.#overdueReason : undefined,
      isPaused,
      isWhole,
      trouble: this.#options.bucket === undefined ? NO_STORE : (own ?? this.#verifier?.trouble),
    };
  }

  peek(range: BatchRange) {
    return this.#openReader().peek(range);
  }

  async read(range: BatchRange) {
    return await this.#openReader().read(range);
  }

  async findByTimestamp(timestampMs: number, endOffset: number) {
    return await findArchivedTime(this.#openReader(), () => this.state, { timestampMs }, endOffset);
  }

  async findAllFrom(timestampMs: number, endOffset: number) {
    const ahead = remainingAhead(this.state);
    const isAhead = ahead !== undefined && ahead.maxTimestampMs >= timestampMs;
    const offset = isAhead ? Math.max(ahead.fromOffset, this.startOffset) : Infinity;
    const [reader, limit] = [this.#openReader(), Math.min(offset, endOffset)];
    const query = { timestampMs, slackMs: AHEAD_MS_MAX };
    const found = await findArchivedTime(reader, () => this.state, query, limit);
    return found ?? (offset < endOffset ? { offset } : undefined);
  }

  async objectsBelow(offset: number) {
    return await objectBelow(this.#openReader(), this.state, offset);
  }

  async findNewest(sinceMs: number, endOffset: number) {
    const { maxTimestampMs } = this.state;
    if (maxTimestampMs < Math.max(1, sinceMs)) return undefined;
    return await this.findByTimestamp(maxTimestampMs, endOffset);
  }

  async verify(request: VerifyRequest): Promise<VerifiedStep> {
    const { bucket } = this.#options;
    if (bucket === undefined) return uncheckedStep(this.state, request, NO_STORE);
    this.#verifier ??= new ArchiveVerifier(this.#context.state, this.#place, () => this.state);
    return await this.#verifier.step(bucket, request);
  }

  /** Makes the records below an offset due, and returns where the usable archive ends. */
  uploadNow(offset: number): number {
    this.#backlog.urgentOffset = Math.max(this.#backlog.urgentOffset, offset);
    return this.#isLost || this.#isEnding ? this.startOffset : this.state.endOffset;
  }

  onDeleted(offset: number): void {
    this.#host.onDeleted(offset);
  }

  /** Called once a second. */
  maintain(): void {
    const { state: replica, clock } = this.#context;
    const nowMs = clock.monotonicMs();
    this.#backlog.observe(this.state.endOffset, replica.highWatermark, nowMs);
    this.#reader?.maintain();
    if (nowMs > (this.#reader?.usedAtMs ?? nowMs) + READER_IDLE_MS) this.#reader = undefined;
    this.#trimLog();
    if (!replica.isLeader || !replica.replication.isLeaderReady) return;
    if (this.#ledSinceMs === undefined) {
      this.#ledSinceMs = nowMs;
      // If the wait began again with each leader, frequent restarts would prevent every upload.
      if (this.#hasUntimedRecords) this.uploadNow(replica.highWatermark);
    }
    if (this.#isLost) this.#renew(this.#firstGeneration);
    else if (this.#isEnding) this.#end();
    else if (this.reupload !== "lacks-records") this.#lead();
  }

  stopLeading(): void {
    this.#leading.abort();
    this.#leading = new AbortController();
    this.#ledSinceMs = this.#leader = this.#ending = undefined;
    this.#isRenewing = false;
  }

  /**
   * Whether this replica leads, and does not know when the oldest waiting record was stored. It
   * knows that only for its own term, because as a follower it may have received a record late.
   */
  get #hasUntimedRecords(): boolean {
    const { log, replication, highWatermark } = this.#context.state;
    const { endOffset } = this.state;
    if (!replication.isLeaderReady || endOffset >= highWatermark) return false;
    return endOffset < this.#host.earlierOffset || log.epochOf(endOffset) < replication.term;
  }

  /**
   * Returns how long the oldest record has waited for its upload. `archivableMs` leaves out the
   * time before the archive began, in which no upload could be late.
   */
  #oldestWait(): { readonly pendingMs: number; readonly archivableMs: number } {
    const { state: replica, clock } = this.#context;
    const { endOffset, begunMs } = this.state;
    const [nowMs, wallMs] = [clock.monotonicMs(), clock.wallMs()];
    const seenMs = this.#backlog.waitedMs(endOffset, nowMs);
    if (!this.#hasUntimedRecords) return { pendingMs: seenMs, archivableMs: seenMs };
    // The record became due when this leader took over, so it counts as a whole interval old then.
    // It is older if this replica saw it earlier, or if the next segment began earlier.
    const ledMs = nowMs - (this.#ledSinceMs ?? nowMs);
    const assumedMs = Math.max(seenMs, this.#host.settings().uploadIntervalMs + ledMs);
    const waitSince = (sinceMs: number): number =>
      Math.max(assumedMs, slowestWallMs(clock, Math.max(0, wallMs - sinceMs)) - sinceMs);
    const writtenMs = writtenByMs(replica.log.segments(), endOffset + 1, wallMs);
    return {
      pendingMs: waitSince(writtenMs),
      archivableMs: waitSince(Math.max(writtenMs, begunMs)),
    };
  }

  get #overdueReason(): string {
    const { stableOffset, highWatermark } = this.#context.state;
    if (this.#options.bucket?.isVerified !== true) return "the leader cannot use the store";
    if (this.#isEnding) {
      return this.#ending === undefined
        ? "the archive was turned off before, and message.id.window.ms keeps its records from " +
            "being deleted; shorten the window"
        : "the archive was turned off before, and its objects are still being deleted";
    }
    return stableOffset <= this.state.endOffset && stableOffset < highWatermark
      ? "an open transaction blocks them (see `strata transaction list`)"
      : "the store does not take the records as fast as they are due";
  }

  get #firstGeneration(): number {
    return this.#options.firstGeneration?.() ?? 0;
  }

  get #isLost(): boolean {
    return this.state.turn < this.#firstGeneration;
  }

  get #isEnding(): boolean {
    return this.#host.settings().generation > this.state.turn;
  }

  /**
   * Drops archived segments from this replica's disk. Each replica decides alone, because a wrong
   * clock can only cause an unneeded download.
   */
  #trimLog(): void {
    const { state: replica, clock } = this.#context;
    const highWatermark = this.droppableOffset;
    if (highWatermark <= replica.log.logStartOffset) return;
    const segments = replica.log.segments();
    const now = { wallMs: clock.wallMs(), highWatermark };
    const byPolicy = retentionStart(segments, this.#host.settings().local, now) ?? 0;
    const bySpace = this.#options.isDiskShort() ? shortDiskStart(segments, highWatermark) : 0;
    this.#host.replica().forgetBelow(Math.max(byPolicy, bySpace));
  }

  #lead(): void {
    const { bucket, clusterId, isDiskShort, queues } = this.#options;
    const { isOn, generation } = this.#host.settings();
    const hasOwnPrefix = this.state.homes.at(-1)?.clusterId === clusterId;
    if (bucket === undefined || !hasOwnPrefix || !isOn || generation !== this.state.turn) return;
    const { signal } = this.#leading;
    this.#leader ??= new ArchiveLeader(
      {
        replica: this.#context.state,
        bucket,
        stored: new StoredPartition(bucket.store, this.#place, { signal }),
        signal,
        made: { plainBytes: 0, storedBytes: 0 },
        state: () => this.state,
        settings: () => this.#host.settings(),
        queues,
      },
      this.#backlog,
      isDiskShort,
    );
    this.#leader.step();
  }

  #renew(generation: number): void {
    if (this.#isRenewing) return;
    // An upload of this generation must not be recorded in the next one.
    this.stopLeading();
    const { state: replica, clock } = this.#context;
    this.#isRenewing = proposeToArchive(replica, {
      type: "renew",
      turn: generation,
      clusterId: this.#options.clusterId,
      nowMs: Math.floor(clock.wallMs()),
    });
  }

  #end(): void {
    if (this.#isRenewing) return;
    if (this.#leader !== undefined) this.stopLeading();
    const { isWhole, startOffset } = this.state;
    const endOffset = replicatedFrom(this.state);
    // Any replica may have dropped archived records from its disk, so delete them all from the
    // partition first.
    if (!isWhole && startOffset < endOffset) {
      const replica = this.#host.replica();
      replica.proposeLogStart(endOffset);
      // A window of message ids may keep records for days, and the next generation must not wait
      // for that. It uploads them again, and `EndedGenerations` deletes this one's objects.
      const { isOn, generation, keepsLocalCopy } = this.#host.settings();
      // A renewed archive is still tiered, and would drop what an index or compaction needs.
      if (keepsLocalCopy) return;
      const keptOffset = replica.proposedStartOffset;
      const isKept = keptOffset < endOffset && keptOffset >= this.#context.state.log.logStartOffset;
      if (isOn && isKept) this.#renew(generation);
      return;
    }
    const { signal } = this.#leading;
    this.#ending ??= new ArchiveEnding(this.#context.state, this.#options.bucket, signal);
    this.#ending.step(this.#place);
  }

  #openReader(): ArchiveReader {
    const { bucket } = this.#options;
    if (bucket === undefined) throw new CodedError("STORAGE_DAMAGED", NO_STORE);
    if (this.reupload === "lacks-records") throw new CodedError("STORAGE_DAMAGED", LACKS_RECORDS);
    return (this.#reader ??= new ArchiveReader(bucket, this.#place, {
      name: this.#context.state.name,
      state: () => this.state,
      announce: () => this.#host.replica().announceRecords(),
    }));
  }
}
