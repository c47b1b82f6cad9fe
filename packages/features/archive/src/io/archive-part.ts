import { CodedError, encodeJson, present } from "@stratalog/base";
import type { BatchRange, BatchRead } from "@stratalog/log-store";
import type { Frame } from "@stratalog/log-store";
import {
  type ArchiveChecks,
  type ArchivedErasures,
  type ArchiveStatus,
  type BackupLag,
  type Chunks,
  type CompactionHold,
  type KeyedPart,
  type PartContext,
  type PartOwner,
  type Reupload,
  type VerifiedStep,
  type VerifyRequest,
} from "@stratalog/partition";
import { type ArchiveSettings, NO_ARCHIVE } from "../core/archive-settings.ts";
import {
  applyArchiveCommand,
  type ArchiveState,
  decodeArchiveCommand,
  decodeArchiveState,
  isArchiveCommand,
  withDeletion,
} from "../core/archive-state.ts";
import { proposeToArchive } from "./archive-context.ts";
import { EndedGenerations } from "./ended-generations.ts";
import { erasureWaitIn } from "./erasure-wait.ts";
import { type ArchiveOptions, RunningArchive } from "./running-archive.ts";

export const ARCHIVE_PART = "archive";
const CHUNK = "state";

type Replica = Pick<
  PartOwner,
  "proposedStartOffset" | "proposeLogStart" | "forgetBelow" | "announceRecords"
>;

/**
 * The part that knows which of a partition's records are in the object store. The topic's settings
 * turn it on and off. A partition without an archive has no state, timer or listener here.
 */
export class ArchivePart implements KeyedPart, ArchiveChecks, ArchivedErasures {
  readonly name = ARCHIVE_PART;
  readonly #context: PartContext;
  readonly #options: ArchiveOptions;
  #replica: Replica | undefined;
  #settings = NO_ARCHIVE;
  #state: ArchiveState | undefined;
  #chunks: Chunks | undefined;
  #running: RunningArchive | undefined;
  #endedGenerations: EndedGenerations | undefined;
  #isBeginning = false;
  /** The records below this offset were stored before the topic had its current generation. */
  #earlierOffset = 0;

  constructor(context: PartContext, options: ArchiveOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** The committed state; undefined before the first command. */
  get state(): ArchiveState | undefined {
    return this.#state;
  }

  /** Retention must keep the records from this offset on, because they are not archived yet. */
  get firstHeldOffset(): number | undefined {
    const state = this.#state;
    if (state?.isOn === true && state.turn >= this.#settings.generation) return state.endOffset;
    return this.#settings.isOn ? 0 : undefined;
  }

  /**
   * Compaction stops here, so that it never removes a value whose replacement is not archived yet.
   * It also pauses for a base, which must not lose a tombstone. Erasure alone removes none.
   */
  get compactableOffset(): number {
    const isPaused = this.#settings.isCompacted && this.#running?.leader?.isRebasing === true;
    return isPaused ? 0 : (this.firstHeldOffset ?? Infinity);
  }

  get compactionHold(): CompactionHold {
    const { isPaused, uploadIntervalMs } = this.#settings;
    const reason = isPaused
      ? "it waits for uploads, which remote.log.copy.disable has paused"
      : "it waits for uploads to the archive (see `strata archive status`)";
    return { reason, expectedMs: uploadIntervalMs };
  }

  get status(): ArchiveStatus | undefined {
    return this.#running?.status;
  }

  get reupload(): Reupload | undefined {
    return this.#running?.reupload;
  }

  read(range: BatchRange): Promise<BatchRead> | undefined {
    return range.fromOffset < (this.#state?.endOffset ?? 0)
      ? this.#running?.read(range)
      : undefined;
  }

  async verify(request: VerifyRequest): Promise<VerifiedStep> {
    if (this.#running !== undefined) return await this.#running.verify(request);
    const message = `the archive of ${this.#context.state.name} has not begun yet`;
    throw new CodedError("LEADER_NOT_AVAILABLE", message);
  }

  uploadNow(target = this.#context.state.highWatermark): BackupLag {
    const { startOffset, stableOffset } = this.#context.state;
    const endOffset = this.#running?.uploadNow(target) ?? startOffset;
    if (endOffset >= target) return { target };
    this.maintain();
    let obstacle = this.#options.bucket?.trouble ?? this.#running?.leader?.uploadTrouble;
    if (endOffset >= stableOffset) obstacle = "a transaction is open";
    if (this.#settings.isPaused) obstacle = "remote.log.copy.disable has paused the uploads";
    return {
      target,
      lacks: `offsets ${endOffset} to ${target - 1}`,
      ...(obstacle && { obstacle }),
    };
  }

  get wasArchived(): boolean {
    return this.#state !== undefined;
  }

  get erasedOffset(): number | undefined {
    if (this.#state?.isOn !== true) return undefined;
    return this.#running?.leader?.sweptErasedOffset ?? this.#state.base?.erasedOffset ?? 0;
  }

  get erasureOwedMs(): number | undefined {
    return this.#running?.leader?.erasureOwedMs;
  }

  async erasureWait(offset: number, unsettled: readonly string[]): Promise<string | undefined> {
    const { bucket, topicId, firstGeneration } = this.#options;
    const [state, running] = [this.#state, this.#running];
    if (state === undefined) return undefined;
    // An archive can be ended after its store is gone for good.
    if (bucket === undefined) return running?.status.trouble;
    return await erasureWaitIn(
      {
        bucket,
        place: { topicId, partition: this.#context.state.partition, generation: state.turn },
        state,
        firstGeneration: firstGeneration?.() ?? 0,
        isEnding: this.#settings.generation > state.turn,
        isPaused: this.#settings.isPaused,
        trouble: running?.leader?.trouble ?? bucket.trouble,
        openBase: () => running?.leader?.openBase,
        sweep: () => {
          running?.leader?.sweepAgain();
          this.#endedGenerations?.uploadNow();
        },
      },
      { offset, unsettled },
    );
  }

  attach(replica: Replica): void {
    this.#replica = replica;
  }

  /** Applies the topic's settings. */
  update(settings: ArchiveSettings): void {
    this.#settings = settings;
  }

  maintain(): void {
    if (this.#settings.isOn) this.#begin();
    else this.#earlierOffset = this.#context.state.highWatermark;
    this.#running?.maintain();
    if (this.#state !== undefined) this.#sweepEndedGenerations(this.#state);
  }

  ownsCommand(payload: Uint8Array): boolean {
    return isArchiveCommand(payload);
  }

  applyCommand({ payload, baseOffset }: Frame): void {
    const command = decodeArchiveCommand(payload);
    if (command.type === "begin") this.#isBeginning = false;
    this.#set(applyArchiveCommand(this.#state, command, baseOffset));
  }

  save(): Chunks | undefined {
    return (this.#chunks ??= this.#state && archiveChunks(this.#state));
  }

  restore(chunks: Chunks | undefined): void {
    this.#set(chunks && decodeArchiveState(present(chunks.get(CHUNK), "the archive's state")));
  }

  dropProposed(): void {
    this.#isBeginning = false;
    this.#running?.stopLeading();
    this.#endedGenerations?.stop();
    this.#endedGenerations = undefined;
  }

  #sweepEndedGenerations(state: ArchiveState): void {
    const { bucket, topicId } = this.#options;
    const { isLeader, partition } = this.#context.state;
    if (bucket === undefined || !isLeader || (state.isOn && state.turn === 0)) return;
    this.#endedGenerations ??= new EndedGenerations(bucket, { topicId, partition });
    this.#endedGenerations.step(state, this.#options.firstGeneration?.());
  }

  /**
   * Proposes to begin the topic's current generation. If it is running, the same command records a
   * new cluster id, or that the topic has dropped its key index and needs no local copy any more.
   */
  #begin(): void {
    const { state: replica, clock } = this.#context;
    if (this.#isBeginning || !replica.isLeader || !replica.replication.isLeaderReady) return;
    const { clusterId } = this.#options;
    const { generation } = this.#settings;
    const state = this.#state;
    const isWhole = this.#settings.keepsLocalCopy && (state?.isOn !== true || state.isWhole);
    if (state?.isOn === true) {
      const isCurrent = state.homes.at(-1)?.clusterId === clusterId && state.isWhole === isWhole;
      if (isCurrent || state.turn !== generation) return;
    } else if (state !== undefined && state.turn >= generation) return;
    const { proposedStartOffset: startOffset } = present(this.#replica, "the replica");
    const fields = {
      turn: generation,
      clusterId,
      isWhole,
      startOffset,
      nowMs: Math.floor(clock.wallMs()),
    };
    this.#isBeginning = proposeToArchive(replica, { type: "begin", ...fields });
  }

  #set(state: ArchiveState | undefined): void {
    if (state === this.#state) return;
    this.#state = state;
    this.#chunks = undefined;
    if (state?.isOn === true && this.#running?.state.turn === state.turn) {
      this.#running.state = state;
      return;
    }
    if (this.#running !== undefined) this.#earlierOffset = this.#context.state.highWatermark;
    this.#running?.stopLeading();
    this.#running = state?.isOn === true ? this.#run(state) : undefined;
    this.#context.state.archive = this.#running;
  }

  #run(state: ArchiveState): RunningArchive {
    return new RunningArchive(this.#context, this.#options, state, {
      earlierOffset: this.#earlierOffset,
      settings: () => this.#settings,
      replica: () => present(this.#replica, "the replica"),
      onDeleted: (offset) => this.#set(this.#state && withDeletion(this.#state, offset)),
    });
  }
}

/** The part's state in a partition's snapshot. */
export function archiveChunks(state: ArchiveState): Chunks {
  return new Map([[CHUNK, encodeJson(state)]]);
}
