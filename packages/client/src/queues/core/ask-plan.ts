/** A broker, as far as the plan needs it. */
export interface AskSource {
  /** It has said that jobs wait, or has filled its last ask. */
  readonly hasJobs: boolean;
  /** Asks that it has not answered. */
  readonly openCount: number;
  /** Jobs that these ask for. */
  readonly askedCount: number;
  /** Whether one of them waits for jobs, and has not been recalled. */
  readonly isWaiting: boolean;
  /** Grows with each ask of the worker, so that brokers take turns. */
  readonly lastAskId: number;
}

/** What to send to brokers. Recalls go first. */
export interface AskPlan<Source> {
  readonly recalls: readonly Source[];
  readonly asks: readonly { source: Source; maxJobs: number; waits: boolean }[];
}

/** Slots that become free beyond this wait for an answer, and then make one larger ask. */
const OPEN_ASKS_MAX = 4;
const ASK_JOBS_MAX = 1_000;
/** A second ask lets a broker lock a new job while the first one's lock commits. */
const WAITING_ASKS = 2;

/**
 * Spreads a worker's room for jobs over brokers, and never asks for more. While a broker has jobs,
 * the room goes there. Otherwise it waits at all of them, so that a new job needs no further
 * message. A broker that gets no ask says when it has jobs.
 *
 * `room` counts the jobs of open asks too. These may exceed it by `prefetchCount` before they are
 * recalled.
 */
export function planAsks<Source extends AskSource>(
  sources: readonly Source[],
  { room, prefetchCount }: { readonly room: number; readonly prefetchCount: number },
): AskPlan<Source> {
  let free = sources.reduce((left, source) => left - source.askedCount, room);
  const busy = sources.filter((source) => source.hasJobs);
  const waits = busy.length === 0;
  const recalls = sources.filter(
    (source) => source.isWaiting && (free < -prefetchCount || (!waits && !source.hasJobs)),
  );
  const asks: AskPlan<Source>["asks"][number][] = [];
  const candidates = waits ? sources : busy;
  const share = Math.ceil(room / candidates.length);
  const inTurn = candidates.toSorted(
    (a, b) => a.askedCount - b.askedCount || a.lastAskId - b.lastAskId,
  );
  for (const source of inTurn) {
    // A broker gets no more than its share, so that one that hangs does not collect all room.
    let left = Math.min(free, share - source.askedCount);
    const size = Math.min(ASK_JOBS_MAX, waits ? Math.ceil(share / WAITING_ASKS) : share);
    // A small ask would soon be filled, and that would look like a backlog.
    const minJobs = source.isWaiting && waits ? size / 2 : 1;
    for (let open = source.openCount; left >= minJobs && open < OPEN_ASKS_MAX; open++) {
      const maxJobs = Math.min(left, size);
      asks.push({ source, maxJobs, waits });
      left -= maxJobs;
      free -= maxJobs;
    }
  }
  return { recalls, asks };
}
