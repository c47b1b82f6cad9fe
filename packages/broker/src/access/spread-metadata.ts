import type { BrokerId } from "@stratalog/base";
import { encodeMetadataFetch, METADATA_FETCH } from "../controller/metadata-feed.ts";
import type { Calls } from "../controller/peer-calls.ts";

const WAIT_MS = 1_000;

/**
 * Resolves when each of the peers has the metadata up to `index`, has failed, or has taken too long.
 * A broker answers a fetch from the index before only once it has that index.
 */
export async function spreadMetadata(
  calls: Calls,
  peers: Iterable<BrokerId>,
  index: number,
): Promise<void> {
  const request = encodeMetadataFetch({ fromIndex: index - 1, waitMs: WAIT_MS });
  const limit = { timeoutMs: WAIT_MS };
  await Promise.allSettled(
    [...peers].map((peer) => calls.call(peer, METADATA_FETCH, request, limit)),
  );
}
