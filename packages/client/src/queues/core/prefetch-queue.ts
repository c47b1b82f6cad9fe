import { PRIORITY_MAX } from "@stratalog/record-batch";

/** What the queue needs to know of a job. */
interface Prefetched {
  readonly priority: number;
  readonly arrivedMs: number;
}

/** Jobs of one priority. Those before `head` have left. */
interface Line<Job> {
  jobs: Job[];
  head: number;
}

/** As in a partition, every sixteenth job is the oldest, so that low priorities are not starved. */
const OLDEST_EVERY = 16;
const COMPACT_AT = 1_024;

/** Jobs that a worker has locked and not begun: the most urgent first, then by arrival. */
export class PrefetchQueue<Job extends Prefetched> {
  /** The most urgent first. */
  readonly #lines = Array.from({ length: PRIORITY_MAX + 1 }, (): Line<Job> => {
    return { jobs: [], head: 0 };
  });
  #size = 0;
  #pickCount = 0;

  get size(): number {
    return this.#size;
  }

  add(job: Job): void {
    this.#lines[PRIORITY_MAX - Math.min(job.priority, PRIORITY_MAX)]?.jobs.push(job);
    this.#size++;
  }

  take(): Job | undefined {
    if (this.#size === 0) return undefined;
    const takesOldest = ++this.#pickCount % OLDEST_EVERY === 0;
    const line = takesOldest
      ? this.#oldestLine()
      : this.#lines.find(({ jobs, head }) => head < jobs.length);
    return line === undefined ? undefined : this.#shift(line);
  }

  /** Removes the jobs that arrived before a time. */
  takeOlder(beforeMs: number): Job[] {
    const old: Job[] = [];
    for (const line of this.#lines) {
      while (arrivalOf(line) < beforeMs) old.push(this.#shift(line));
    }
    return old;
  }

  #oldestLine(): Line<Job> {
    return this.#lines.reduce((old, line) => (arrivalOf(line) < arrivalOf(old) ? line : old));
  }

  /** The line must have a job. */
  #shift(line: Line<Job>): Job {
    const job = line.jobs[line.head++] as Job;
    this.#size--;
    if (line.head === line.jobs.length || line.head === COMPACT_AT) {
      line.jobs = line.jobs.slice(line.head);
      line.head = 0;
    }
    return job;
  }
}

function arrivalOf({ jobs, head }: Line<Prefetched>): number {
  return jobs[head]?.arrivedMs ?? Number.POSITIVE_INFINITY;
}
