import { CodedError, sleep, type Timers, withTimeout } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import type { Dispatcher } from "../core/dispatcher.ts";
import type { JobRange } from "../core/job.ts";
import { countOf, endOf, RUN_STATES } from "../core/job-run.ts";
import type { QueueDraft } from "../core/queue-draft.ts";

/** How long a download may hold up a worker that could be running other jobs. */
const FIRST_TIMEOUT_MS = 2_000;
const RETRY_MS = 1_000;

/** What the archived jobs need of their leader. */
interface Leader {
  readonly context: PartContext;
  readonly timers: Timers;
  wake(): void;
}

/**
 * Keeps a failing or slow object store from stopping a queue. Archived jobs are the oldest, so
 * every take would begin with them. When their records cannot be read, the queue postpones all
 * archived jobs until a retry in the background succeeds. They keep their state and their attempts,
 * so nothing has to be replicated.
 */
export class ArchivedJobs {
  readonly #leader: Leader;
  readonly #draft: QueueDraft;
  readonly #dispatcher: Dispatcher;
  readonly #closing = new AbortController();
  #timeoutMs = FIRST_TIMEOUT_MS;

  constructor(leader: Leader, draft: QueueDraft, dispatcher: Dispatcher) {
    this.#leader = leader;
    this.#draft = draft;
    this.#dispatcher = dispatcher;
  }

  /** The jobs below this offset are postponed. It is 0 while the archive can be read. */
  get postponedBelow(): number {
    return this.#dispatcher.postponedBelow;
  }

  /** Runs `read`, which reads ascending `ranges`. Undefined means that the jobs were postponed. */
  read<T>(ranges: readonly JobRange[], read: () => T | Promise<T>): T | Promise<T | undefined> {
    const { archive, log } = this.#leader.context.state;
    const isLocal = archive === undefined || (ranges[0]?.offset ?? 0) >= log.logStartOffset;
    return isLocal ? read() : this.#download(ranges, async () => await read());
  }

  close(): void {
    this.#closing.abort();
  }

  async #download<T>(ranges: readonly JobRange[], read: () => Promise<T>): Promise<T | undefined> {
    const { context, timers } = this.#leader;
    const reading = read();
    try {
      const limit = { timeoutMs: this.#timeoutMs, what: "a download from the archive" };
      const result = await withTimeout(timers, reading, limit);
      this.#timeoutMs = FIRST_TIMEOUT_MS;
      return result;
    } catch (thrown) {
      const { state, logger } = context;
      if (this.#closing.signal.aborted) return undefined;
      const isRetrying = this.postponedBelow > 0;
      this.#dispatcher.postponeBelow(state.log.logStartOffset);
      if (isRetrying) return undefined;
      const { code, message: reason } = CodedError.from(thrown);
      // With a fixed timeout, a slow read that does not fit into the cache would never be delivered.
      if (code === "REQUEST_TIMED_OUT") this.#timeoutMs *= 2;
      const fields = { partition: state.name, queue: this.#draft.definition.name, reason };
      logger.warn(fields, "a queue postpones its archived jobs until their records can be read");
      this.#resumeWhenReadable(ranges, reading, read).catch(() => {
        // The queue was closed.
      });
      return undefined;
    }
  }

  /** Also resumes when one of the jobs is removed, because that may be the unreadable one. */
  async #resumeWhenReadable(
    ranges: readonly JobRange[],
    reading: Promise<unknown>,
    read: () => Promise<unknown>,
  ): Promise<void> {
    const endOffset = this.postponedBelow;
    const { jobs } = this.#draft.state;
    const runsOf = (range: JobRange): JobRange[] => [
      ...jobs.runs(RUN_STATES, range.offset, Math.min(endOf(range), endOffset)),
    ];
    const jobCount = countOf(ranges.flatMap(runsOf));
    for (let attempt = reading; jobCount > 0; attempt = read()) {
      const [{ status }] = await Promise.allSettled([attempt]);
      if (status === "fulfilled") break;
      await sleep(this.#leader.timers, RETRY_MS, this.#closing.signal);
      if (countOf(ranges.flatMap(runsOf)) < jobCount) break;
    }
    this.#dispatcher.postponeBelow(0);
    this.#leader.wake();
  }
}
