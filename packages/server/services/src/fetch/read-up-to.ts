import type { FetchResult, PartitionService } from "@stratalog/partition";

type Reader = Pick<PartitionService, "read">;
type Read = Parameters<Reader["read"]>[0];

/** Aborted batches do not count towards `maxBytes`, so this bounds the blocks that hold some. */
const ABORTED_BLOCKS_MAX = 16;

/**
 * Reads about `request.maxBytes` of a partition. A read from the disk returns one block, which may
 * be much less. Further reads top it up, because a client that polls pays a round trip for each
 * answer.
 */
export function readUpTo(replica: Reader, request: Read): FetchResult | Promise<FetchResult> {
  const first = replica.read(request);
  // A synchronous result came from memory, which is not read in blocks, so it needs no top-up.
  return first instanceof Promise ? first.then((block) => topUp(replica, request, block)) : first;
}

async function topUp(replica: Reader, request: Read, first: FetchResult): Promise<FetchResult> {
  let result = first;
  for (let abortedBlocks = 0; abortedBlocks < ABORTED_BLOCKS_MAX;) {
    const leftBytes = request.maxBytes - result.bytes;
    // Stops when the first read found nothing, when another block of the first one's size would not
    // fit, or when nothing is left to read.
    if (isEmpty(first) || leftBytes < first.bytes || !result.hasMore) {
      return result;
    }
    let next: FetchResult;
    try {
      next = await replica.read({ ...request, offset: result.nextOffset, maxBytes: leftBytes });
    } catch {
      // The client gets the error when it asks for that offset.
      return result;
    }
    // A read returns its first batch whole, even when that exceeds the limit.
    if (isEmpty(next) || (next.bytes > leftBytes && result.bytes > 0)) {
      next.release?.();
      return result;
    }
    if (next.abortedCount > 0) abortedBlocks++;
    result = joined(result, next);
  }
  return result;
}

function isEmpty({ bytes, abortedCount }: FetchResult): boolean {
  return bytes === 0 && abortedCount === 0;
}

function joined(first: FetchResult, second: FetchResult): FetchResult {
  return {
    ...second,
    batches: [...first.batches, ...second.batches],
    bytes: first.bytes + second.bytes,
    abortedCount: first.abortedCount + second.abortedCount,
    abortedSpans: [...(first.abortedSpans ?? []), ...(second.abortedSpans ?? [])],
    release: () => {
      first.release?.();
      second.release?.();
    },
  };
}
