import { BatchBuilder, isTimestampMs } from "../core/batch-builder.ts";
import { endOffsetOf, leaderEpochOf, patchBaseOffset, patchLeaderEpoch } from "../core/header.ts";
import { compressBatch, openBatch } from "./codecs.ts";

/** Which records of a sparse batch are wanted. */
export interface DenseRange {
  readonly fromOffset: number;
  /** The batches end once they have this size together. A larger batch is in gzip. */
  readonly plainBytesMax: number;
}

/** Batches with the records below `nextOffset`. */
export interface DenseBatches {
  readonly batches: readonly Uint8Array[];
  readonly nextOffset: number;
}

interface Run {
  readonly baseOffset: number;
  readonly builder: BatchBuilder;
}

/**
 * The records of a sparse batch in one batch for each run of consecutive offsets, for code that
 * takes a sparse batch for damaged. An unreadable batch is returned as it is, for the reader to
 * report.
 */
export async function denseBatches(batch: Uint8Array, range: DenseRange): Promise<DenseBatches> {
  const found = runsOf(batch, range);
  if (found === undefined) return { batches: [batch], nextOffset: endOffsetOf(batch, 0) };
  const batches: Uint8Array[] = [];
  for (const { baseOffset, builder } of found.runs) {
    const dense = builder.build();
    patchBaseOffset(dense, 0, baseOffset);
    patchLeaderEpoch(dense, 0, leaderEpochOf(batch, 0));
    batches.push(dense.length > range.plainBytesMax ? await compressBatch(dense, "gzip") : dense);
  }
  return { batches, nextOffset: found.nextOffset };
}

function runsOf(
  batch: Uint8Array,
  { fromOffset, plainBytesMax }: DenseRange,
): { readonly runs: readonly Run[]; readonly nextOffset: number } | undefined {
  const opened = openBatch(batch);
  if (!opened.ok) return undefined;
  const { cursor } = opened;
  const runs: Run[] = [];
  let earlierBytes = 0;
  while (cursor.next()) {
    const { offset, timestampMs, payloadBytes } = cursor;
    if (offset < fromOffset) continue;
    let run = runs.at(-1);
    const sizeBytes = earlierBytes + (run?.builder.sizeBytes ?? 0);
    if (sizeBytes > plainBytesMax) return { runs, nextOffset: offset };
    if (run === undefined || offset !== run.baseOffset + run.builder.recordCount) {
      run = { baseOffset: offset, builder: new BatchBuilder({ initialBytes: payloadBytes }) };
      runs.push(run);
      earlierBytes = sizeBytes;
    }
    // Kafka's clients may send any number; −1 means that a record has no time.
    const time = isTimestampMs(timestampMs) ? timestampMs : -1;
    run.builder.append({ ...cursor.view(), timestampMs: time });
  }
  return cursor.isCorrupt ? undefined : { runs, nextOffset: endOffsetOf(batch, 0) };
}
