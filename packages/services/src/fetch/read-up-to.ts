import type { FetchResult, PartitionService } from "@stratalog/partition";

type Reader = Pick<PartitionService, "read">;
type Read = Parameters<Reader["read"]>[0];

/**
 * Reads about `maxBytes` of a partition. A read from the disk returns one block, which may be much
 * less, and a client that polls pays a round trip for each answer. Called by `PollSession`.
 */
export function readUpTo(replica: Reader, request: Read): FetchResult | Promise<FetchResult> {
  const first = replica.read(request);
  return first instanceof Promise ? first.then((block) => readOn(replica, request, block)) : first;
}

async function readOn(replica: Reader, request: Read, first: FetchResult): Promise<FetchResult> {
  let result = first;
  for (;;) {
    const maxBytes = request.maxBytes - result.bytes;
    // A small rest is not worth a read: the next batch may not fit into it.
    if (first.bytes === 0 || maxBytes < first.bytes || result.nextOffset >= result.highWatermark) {
      return result;
    }
    let next: FetchResult;
    try {
      next = await replica.read({ ...request, offset: result.nextOffset, maxBytes });
    } catch {
      // The client gets the error when it asks for that offset.
      return result;
    }
    if (next.bytes === 0 || next.bytes > maxBytes) {
      next.release?.();
      return result;
    }
    result = joined(result, next);
  }
}

function joined(first: FetchResult, second: FetchResult): FetchResult {
  return {
    ...second,
    batches: [...first.batches, ...second.batches],
    bytes: first.bytes + second.bytes,
    release: () => {
      first.release?.();
      second.release?.();
    },
  };
}
