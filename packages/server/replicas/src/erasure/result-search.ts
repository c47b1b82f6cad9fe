import { messageOf } from "@stratalog/base";
import type { ErasedJobs } from "@stratalog/queues";
import type { LocalResultLog } from "@stratalog/services";

/** Older erasures are confirmed by the oldest search that is remembered. */
const SEARCHES_MAX = 16;

/** What a search needs of the results, on their leader, and of the queue's partitions. */
export interface ResultSearchPorts {
  readonly log: Pick<LocalResultLog, "scan" | "erase">;
  readonly partitionCount: number;
  /** The position after all results that were acknowledged before the call. */
  endPosition(): Promise<number>;
  startPosition(): number;
  findErased(partition: number, offsets: readonly number[] | "locked"): Promise<ErasedJobs>;
  wallMs(): number;
}

/** What is left to do for an erasure. */
export type ResultsErasure =
  | { readonly type: "waiting"; readonly reason: string }
  /** The results are gone once their log has carried out the marks up to `position`, which may be -1. */
  | { readonly type: "marked"; readonly position: number };

/** How far the results of one partition's jobs are checked. */
interface Progress {
  /** Each entry before `position` is checked against the marks below `erasedOffset`. */
  position: number;
  erasedOffset: number;
  /** Oldest first. An erasure waits only for the marks of the first search that has covered it. */
  searches: { readonly erasedOffset: number; readonly markPosition: number }[];
  /** The first erased job that a worker had when the last search began. */
  runningOffset?: number | undefined;
  failure?: string | undefined;
}

/** One partition's share of a search. */
interface Share {
  readonly progress: Progress;
  readonly erasedOffset: number;
  readonly fromPosition: number;
  readonly runningOffset: number | undefined;
}

/**
 * Gives an erasure mark to each result of a queue whose job has lost its record. A result does not
 * name its job's key, so the job's leader is asked whether the record is still there. Nothing is
 * stored besides the marks: a new leader of the results begins a new `ResultSearch`.
 */
export class ResultSearch {
  readonly #ports: ResultSearchPorts;
  readonly #progress = new Map<number, Progress>();
  #markPosition = -1;

  constructor(ports: ResultSearchPorts) {
    this.#ports = ports;
  }

  /** The state of the mark at an offset of the jobs' topic, as of the last search. */
  erasureOf(partition: number, offset: number): ResultsErasure {
    const {
      searches = [],
      runningOffset = Infinity,
      failure,
    } = this.#progress.get(partition) ?? {};
    const waiting = (reason: string) => ({ type: "waiting", reason }) as const;
    if (failure !== undefined) return waiting(`cannot be searched right now: ${failure}`);
    if (runningOffset < offset) {
      return waiting(`may still get one from the running job ${partition}/${runningOffset}`);
    }
    const search = searches.find(({ erasedOffset }) => erasedOffset > offset);
    if (search === undefined) return waiting("have not been searched yet");
    return { type: "marked", position: search.markPosition };
  }

  /**
   * Reads all results if a partition has made a pass since the last call, and else only the new
   * ones. A partition that fails holds up no other. Calls must not overlap.
   */
  async run(): Promise<void> {
    const ports = this.#ports;
    const begun = await Promise.all(
      Array.from({ length: ports.partitionCount }, (_, at) => this.#begin(at)),
    );
    const shares = new Map(begun.flatMap((share, at) => (share ? [[at, share] as const] : [])));
    if (shares.size === 0) return;
    // A job that was no longer locked above has stored its result before this position.
    const endPosition = await ports.endPosition();
    let position = Math.min(...Array.from(shares.values(), ({ fromPosition }) => fromPosition));
    while (position < endPosition && shares.size > 0) position = await this.#step(position, shares);
    // Entries that retention has deleted are on the disks until a pass has come to the log's start.
    const markPosition = Math.max(this.#markPosition, ports.startPosition() - 1);
    for (const { progress, erasedOffset, runningOffset } of shares.values()) {
      if (erasedOffset > progress.erasedOffset || progress.searches.length === 0) {
        progress.searches = [...progress.searches, { erasedOffset, markPosition }].slice(
          -SEARCHES_MAX,
        );
      }
      Object.assign(progress, {
        position: endPosition,
        erasedOffset,
        runningOffset,
        failure: undefined,
      });
    }
  }

  /** Undefined for a partition that has never erased anything, or does not answer. */
  async #begin(partition: number): Promise<Share | undefined> {
    const progress = this.#progress.getOrInsert(partition, {
      position: 0,
      erasedOffset: 0,
      searches: [],
    });
    try {
      const running = await this.#ports.findErased(partition, "locked");
      const erasedOffset = checkedOffset(running, progress.erasedOffset);
      if (erasedOffset === 0) {
        progress.failure = undefined;
        return undefined;
      }
      // Retention has deleted entries unchecked, and any of them may be of an erased job.
      if (progress.position < this.#ports.startPosition()) progress.searches = [];
      const fromPosition = erasedOffset > progress.erasedOffset ? 0 : progress.position;
      return { progress, erasedOffset, fromPosition, runningOffset: running.offsets[0] };
    } catch (error) {
      progress.failure = messageOf(error);
      return undefined;
    }
  }

  /** Checks the entries of one read, and returns the next position. Drops the shares that fail. */
  async #step(position: number, shares: Map<number, Share>): Promise<number> {
    const { log } = this.#ports;
    const { entries, marks, nextPosition } = await log.scan(position);
    this.#markPosition = Math.max(this.#markPosition, marks.at(-1)?.position ?? -1);
    for (const [partition, own] of Map.groupBy(entries, (entry) => entry.partition)) {
      const share = shares.get(partition);
      if (share === undefined) continue;
      const { progress, erasedOffset, fromPosition } = share;
      const open = own.filter((one) => one.position >= fromPosition && one.offset < erasedOffset);
      if (open.length === 0) continue;
      try {
        const asked = [...new Set(open.map(({ offset }) => offset))].toSorted((a, b) => a - b);
        const answer = await this.#ports.findErased(partition, asked);
        checkedOffset(answer, erasedOffset);
        const erased = new Set(answer.offsets);
        // An entry that has come after its job's erasure was not covered by the earlier searches.
        const late = open.filter((one) => one.position >= progress.position);
        if (late.some(({ offset }) => erased.has(offset) && offset < progress.erasedOffset)) {
          progress.searches = [];
        }
        const jobs = answer.offsets.map((offset) => ({ partition, offset }));
        const markPosition = await log.erase(jobs, this.#ports.wallMs());
        this.#markPosition = Math.max(this.#markPosition, markPosition);
      } catch (error) {
        progress.failure = messageOf(error);
        shares.delete(partition);
      }
    }
    return nextPosition;
  }
}

/** A new leader may not have made its pass yet, and would report erased records as present. */
function checkedOffset({ erasedOffset }: ErasedJobs, neededOffset: number): number {
  if (erasedOffset >= neededOffset) return erasedOffset;
  throw new Error("the leader of the jobs has yet to erase their records");
}
