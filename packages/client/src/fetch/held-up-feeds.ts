import { CodedError } from "@stratalog/base";
import { partitionName } from "../core/topic-partition.ts";
import type { WaitLog } from "../connection/wait-log.ts";
import type { Feed } from "./feed.ts";

/** Whether a feed has all that it may read, because a transaction is open in its partition. */
export function isHeldUp({ state, openTransaction, position, stableOffset }: Feed): boolean {
  return state === "subscribed" && openTransaction !== null && position >= stableOffset;
}

/** Logs the transactions that hold feeds up for long. To be called every few seconds. */
export function noteHeldUp(feeds: Iterable<Feed>, waits: WaitLog): void {
  for (const feed of feeds) {
    if (!isHeldUp(feed)) continue;
    waits.note(`${partitionName(feed)} at ${feed.stableOffset}`, holdOf(feed), feed.stableSinceMs);
  }
}

/** Adds to the error of a reader whose signal has aborted which transaction it waited for. */
export function withHold(thrown: unknown, feeds: Iterable<Feed>): unknown {
  const feed = [...feeds].find(isHeldUp);
  if (feed === undefined || !CodedError.is(thrown) || thrown.code !== "ABORTED") return thrown;
  const { topic, partition, stableOffset, openTransaction } = feed;
  return new CodedError("ABORTED", `${thrown.message} while ${holdOf(feed)}`, {
    cause: thrown.cause,
    details: {
      topic,
      partition,
      stableOffset,
      producerId: openTransaction?.producerId ?? -1,
      transactionalId: openTransaction?.transactionalId ?? "",
    },
  });
}

function holdOf(feed: Feed): string {
  const { producerId, transactionalId, openedAtMs } = feed.openTransaction ?? {};
  const whose = transactionalId || `producer ${producerId}`;
  const since = openedAtMs === undefined ? "" : ` since ${new Date(openedAtMs).toISOString()}`;
  const place = `${partitionName(feed)} at offset ${feed.stableOffset}`;
  return `a transaction of ${whose} is open${since}, and blocks ${place}`;
}
