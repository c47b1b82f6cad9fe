import { WAL_KEY, type WalCheckpoint } from "./checkpoint-format.ts";
import { alignUp } from "./bytes.ts";
import { walFileName } from "./file-names.ts";
import { WAL_ALIGNMENT_BYTES } from "./wal-batch-header.ts";
import { batchBytes, type FoundBatch } from "./wal-scan.ts";

/**
 * Which batches of the WAL are valid, according to its files, its mark (a file with the number of
 * the last synced batch) and the checkpoints.
 */
export interface WalVerdict {
  /** The batches to replay, in order, without a gap. */
  readonly replay: readonly FoundBatch[];
  /**
   * Every batch up to this one was synced. A missing or invalid batch at or below it is damage;
   * above it, a torn tail.
   */
  readonly durableThrough: number;
  /** Set when a synced batch is missing or unreadable. Then no group may trust its log. */
  readonly damage: string | undefined;
  /** Above every batch number that was ever used. */
  readonly nextBatch: number;
}

/** Evidence about the WAL from outside its batches. */
export interface WalMarks {
  readonly checkpoint: WalCheckpoint;
  /** From the mark file; 0 when there is none. */
  readonly markedThrough: number;
  /** Highest batch that a group's checkpoint refers to. */
  readonly checkpointedThrough: number;
}

/**
 * Distinguishes a torn tail from corruption. A batch is written only after the one before it was
 * synced. So the header of a later batch, a seal (the batch that a clean stop writes), a mark or a
 * checkpoint proves that earlier batches were durable. A bad or missing batch with such a proof is
 * damage. One without a proof is taken for an interrupted write, and the replay ends before it.
 */
export function judgeWal(found: readonly FoundBatch[], marks: WalMarks): WalVerdict {
  const byNumber = new Map<number, FoundBatch>();
  let damage: string | undefined;
  let replayFrom = marks.checkpoint.replayFrom;
  let durableThrough = Math.max(marks.checkpoint.syncedThrough, marks.markedThrough);
  let highest = Math.max(durableThrough, marks.checkpointedThrough, replayFrom - 1);
  for (const batch of found) {
    const { header } = batch;
    const known = byNumber.get(header.batch);
    // Recovery copies batches that it has to make durable, so a batch may exist twice. Either copy
    // may be torn.
    if (known === undefined || !isWhole(known)) byNumber.set(header.batch, batch);
    replayFrom = Math.max(replayFrom, header.replayFrom);
    const proven = header.isSeal ? header.batch : header.syncedThrough;
    durableThrough = Math.max(durableThrough, proven);
    highest = Math.max(highest, header.batch);
    if (provesNewerCheckpoint(batch, marks.checkpoint)) {
      damage ??=
        `kv/ has lost checkpoints: batch ${header.batch} at byte ${batch.position} of ` +
        `wal/${walFileName(header.fileNumber)} refers to a newer one than the key "${WAL_KEY}"`;
    }
  }
  const replay: FoundBatch[] = [];
  for (let number = replayFrom; ; number++) {
    const batch = byNumber.get(number);
    const mustHold = number <= durableThrough;
    // A synced batch with bad payloads is still replayed if its record table is intact. The damage
    // then affects only the groups that own those payloads.
    if (batch !== undefined && (isWhole(batch) || (mustHold && batch.isTableIntact))) {
      replay.push(batch);
      continue;
    }
    if (mustHold) {
      const what =
        batch === undefined
          ? `is missing ${placeAfter(byNumber.get(number - 1))}`
          : `at byte ${batch.position} of wal/${walFileName(batch.header.fileNumber)} is damaged`;
      damage ??= `WAL batch ${number} ${what} but was synced (up to ${durableThrough})`;
    }
    break;
  }
  return { replay, durableThrough, damage, nextBatch: highest + 1 };
}

function isWhole(batch: FoundBatch): boolean {
  return batch.isTableIntact && batch.brokenEntries.length === 0;
}

/**
 * Whether a batch proves that a newer checkpoint was durable when it was written. An outdated
 * key-value store describes older logs, and recovery would cut the segments there.
 */
function provesNewerCheckpoint({ header }: FoundBatch, checkpoint: WalCheckpoint): boolean {
  // A complete seal names itself as the start of the replay, since all batches before it are
  // checkpointed.
  const isCompleteSeal = header.isSeal && header.replayFrom === header.batch;
  if (isCompleteSeal) return header.batch - 1 > checkpoint.syncedThrough;
  return header.replayFrom > checkpoint.replayFrom;
}

/** Where the batch after another one has to be. */
function placeAfter(before: FoundBatch | undefined): string {
  if (before === undefined) return "from byte 0 of its file in wal/";
  const { header, position } = before;
  const end = position + alignUp(batchBytes(header), WAL_ALIGNMENT_BYTES);
  return `from byte ${end} of wal/${walFileName(header.fileNumber)}, or byte 0 of the next file,`;
}
