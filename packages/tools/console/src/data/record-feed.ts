import { CodedError } from "@stratalog/base";
import { useLayoutEffect, useMemo } from "preact/hooks";
import { pauseInView } from "../browser/loading.ts";
import { Observable, useObserved } from "../browser/observable.ts";
import { inWorker } from "../browser/worker-client.ts";
import type { RecordRow } from "../core/record-row.ts";
import type { ScanProgress } from "../core/scan-progress.ts";
import type { RecordQuery } from "../worker/record-scan.ts";

/** Rows that a list keeps. At 17 million pixels some browsers stop scrolling. */
const ROWS_MAX = 50_000;
const PAGE_ROWS_MIN = 100;
const PAGE_ROWS_MAX = 20_000;
/** A search asks before it reads more than this. */
const SEARCH_BYTES = 256 * 1024 * 1024;
const TAIL_MS = 1_000;
const RESUME_MS = 3_000;

export interface FeedState {
  readonly rows: readonly RecordRow[];
  /** Number of the first row: above 0 after rows were dropped, below after live ones were added. */
  readonly firstIndex: number;
  /** "resting" until the list asks for more; "stopped" until the user does; "full" of live rows. */
  readonly status: "reading" | "resting" | "stopped" | "done" | "full";
  readonly progress: ScanProgress | undefined;
  /** Live rows that came during a pause, newest first. */
  readonly held: readonly RecordRow[];
  /** Live records that are not shown: they came too fast, or the list has left its top. */
  readonly skippedCount: number;
  readonly error: CodedError | undefined;
}

export type LiveMode = "off" | "on" | "paused";

/** The rows of one query, as the worker finds them. */
export class RecordFeed {
  readonly state = new Observable<FeedState>({
    rows: [],
    firstIndex: 0,
    status: "resting",
    progress: undefined,
    held: [],
    skippedCount: 0,
    error: undefined,
  });
  readonly #query: RecordQuery;
  readonly #pageRowsMin: number;
  #scan: Promise<number> | undefined;
  /** Paging has dropped the newest rows, so live ones would no longer join the first row. */
  #hasLostTop = false;
  #live: LiveMode = "off";
  #isFollowing = false;
  #isResuming = false;
  #isClosed = false;
  #shouldStop = false;

  constructor(query: RecordQuery, pageRowsMin = PAGE_ROWS_MIN) {
    this.#pageRowsMin = pageRowsMin;
    this.#query = query;
  }

  /** Reads the next page; pages grow with the list. */
  async more(rowsMin = this.#pageRowsMin): Promise<void> {
    const { status, rows, progress } = this.state.value;
    if (status !== "resting" && status !== "stopped") return;
    const bytesMax = (progress?.readBytes ?? 0) + SEARCH_BYTES;
    let wanted = Math.min(Math.max(rowsMin, rows.length), PAGE_ROWS_MAX);
    this.#shouldStop = false;
    this.#update({ status: "reading", error: undefined });
    try {
      while (this.state.value.status === "reading") {
        const step = await inWorker("more", await this.#open(), wanted);
        if (this.state.value.status !== "reading") return;
        wanted -= step.rows.length;
        this.#append(step.rows, step.progress);
        if (!this.#isResuming) void this.#resumeLost();
        if (step.isDone) this.#update({ status: "done" });
        else if (this.#shouldStop || step.progress.readBytes > bytesMax)
          this.#update({ status: "stopped" });
        else if (wanted === 0) this.#update({ status: "resting" });
      }
    } catch (error) {
      this.#update({ status: "stopped", error: CodedError.from(error) });
    }
  }

  stop(): void {
    this.#shouldStop = true;
  }

  setLive(live: LiveMode): void {
    this.#live = live;
    this.#prepend([], 0);
    if (!this.#isFollowing) void this.#follow();
  }

  close(): void {
    this.stop();
    this.#isClosed = true;
    this.#live = "off";
    // `more` has reported a scan that did not open.
    this.#scan?.then((scan) => inWorker("close", scan)).catch(() => {});
  }

  /** The worker's scan. One that failed to open is tried again by the next call. */
  #open(): Promise<number> {
    this.#scan ??= inWorker("open", this.#query).catch((error: unknown) => {
      this.#scan = undefined;
      throw error;
    });
    return this.#scan;
  }

  async #follow(): Promise<void> {
    this.#isFollowing = true;
    while (this.#live !== "off") {
      try {
        const { rows, skippedCount, progress } = await inWorker("tail", await this.#open());
        this.#prepend(rows, skippedCount);
        this.#update({ progress, error: undefined });
      } catch (error) {
        this.#update({ error: CodedError.from(error) });
      }
      await pauseInView(TAIL_MS);
    }
    this.#isFollowing = false;
  }

  /** Asks for the lost partitions until all answer. A search that had ended without them goes on. */
  async #resumeLost(): Promise<void> {
    this.#isResuming = true;
    while ((this.state.value.progress?.lost.size ?? 0) > 0) {
      await pauseInView(RESUME_MS);
      if (this.#isClosed) return;
      // After a failure the warning about the partitions stays, and the next round asks again.
      const step = await inWorker("resume", await this.#open()).catch(() => undefined);
      if (step?.hasResumed !== true || this.#isClosed) continue;
      this.#update({ progress: step.progress });
      if (this.state.value.status !== "done") continue;
      this.#update({ status: "resting" });
      void this.more();
    }
    this.#isResuming = false;
  }

  #append(added: readonly RecordRow[], progress: ScanProgress): void {
    const { rows, firstIndex } = this.state.value;
    const dropCount = Math.max(0, rows.length + added.length - ROWS_MAX);
    this.#hasLostTop ||= dropCount > 0;
    this.#update({
      rows: rows.concat(added).slice(dropCount),
      firstIndex: firstIndex + dropCount,
      progress,
    });
  }

  #prepend(added: readonly RecordRow[], skipped: number): void {
    const { rows, firstIndex, held, skippedCount } = this.state.value;
    const fresh = added.concat(held);
    const overflow = fresh.splice(this.#hasLostTop ? 0 : ROWS_MAX).length;
    this.#update({ held: fresh, skippedCount: skippedCount + skipped + overflow });
    if (this.#live === "paused" || fresh.length === 0) return;
    const all = fresh.concat(rows);
    // Older pages would no longer join the last row.
    if (all.splice(ROWS_MAX).length > 0) this.#update({ status: "full" });
    this.#update({ rows: all, held: [], firstIndex: firstIndex - fresh.length });
  }

  #update(change: Partial<FeedState>): void {
    this.state.set({ ...this.state.value, ...change });
  }
}

/** The feed of a query, until another query object is given. */
export function useRecordFeed(
  query: RecordQuery,
  pageRowsMin?: number,
): readonly [RecordFeed, FeedState] {
  const feed = useMemo(() => new RecordFeed(query, pageRowsMin), [query]);
  const state = useObserved(feed.state);
  useLayoutEffect(() => {
    void feed.more();
    return () => feed.close();
  }, [feed]);
  return [feed, state];
}
