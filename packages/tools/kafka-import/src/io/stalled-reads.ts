import { type CodedError, present } from "@stratalog/base";
import { isDeclaredEmpty, type PartitionTail, stallError, tailText } from "../core/empty-end.ts";
import type { ImportSession } from "./import-session.ts";
import { inParallel } from "./in-parallel.ts";
import { fetchOffsetOf, type PartitionRead } from "./partition-read.ts";

/**
 * Handles reads that got nothing in a whole round although the source reports later offsets. Those
 * with a declared empty end move to that end. Resolves to the error for the others, if any.
 */
export async function resolveStalls(
  session: ImportSession,
  reads: readonly PartitionRead[],
): Promise<CodedError | undefined> {
  const { emptyEnds = [] } = session.options;
  const waiting: PartitionRead[] = [];
  for (const read of reads) {
    if (isDeclaredEmpty(tailOf(read), emptyEnds)) await skipTail(session, read);
    else waiting.push(read);
  }
  if (waiting[0] === undefined) return undefined;
  const byTopic = [...Map.groupBy(waiting, ({ topic }) => topic).values()];
  const compacted = await inParallel(byTopic, async (some) =>
    (await session.isCompacted(present(some[0], "read").sourceTopic)) ? some.map(tailOf) : [],
  );
  return stallError(tailOf(waiting[0]), compacted.flat());
}

async function skipTail({ options }: ImportSession, read: PartitionRead): Promise<void> {
  const tail = tailOf(read);
  const { fromOffset, endOffset: nextOffset } = tail;
  options.note(`skipping ${tailText(tail)}, declared empty`);
  read.offset = nextOffset;
  // The last batch's epoch may end within the gap, which the source would report as a truncation.
  read.lastEpoch = -1;
  await read.take({ fromOffset, nextOffset, batches: [], startOffset: read.startOffset });
}

function tailOf(read: PartitionRead): PartitionTail {
  const { topic, partition, stableOffset: endOffset } = read;
  return { topic, partition, fromOffset: fetchOffsetOf(read), endOffset };
}
