import { present } from "@stratalog/base";
import type { JobSelection, QueueStatus } from "@stratalog/queues";
import type { PartitionMember } from "../partition/partition-process.ts";
import { must } from "../raft/violation.ts";
import { ClientLink, type Served } from "./client-link.ts";
import { Dice } from "./dice.ts";
import type { LedgerJob, LedgerQueue } from "./ledger-queue.ts";
import type { QueueRun } from "./queue-run.ts";

const PROGRESS_MS = 40_000;
/** A job that is due later than this is not waited for. */
const FAR_MS = 20_000;
const POLL_MS = 100;

/**
 * The end of a run, without faults. Workers must finish every job that is due. Then an operator
 * revives the dead and purges those of a far time, and nothing may be left on any replica.
 */
export class QueueEnding {
  readonly #run: QueueRun;
  readonly #link: ClientLink;
  #deadlineMs = 0;

  constructor(run: QueueRun) {
    this.#run = run;
    this.#link = new ClientLink(run, new Dice(run.clock.random.fork("ending")));
  }

  async check(): Promise<void> {
    const { jobs, topic, cluster, answers } = this.#run;
    const numbersOf = (queues: readonly { number: number }[]): string =>
      queues.map(({ number }) => number).join();
    this.#deadlineMs = this.#run.clock.monotonicMs() + PROGRESS_MS;
    await this.#until("queues are opened and dropped", () => {
      return numbersOf(jobs.queues.map((q) => q.definition)) === numbersOf(topic.newest.queues);
    });
    if (topic.newest.revision > 0) await this.#endSchedules();
    await Promise.all(topic.newest.queues.map(({ number }) => this.#drain(number)));
    await this.#until("done records are removed", () => {
      const { removesDone, queues } = topic.newest;
      const removes = removesDone && queues.some(({ holdsRecords }) => holdsRecords);
      // A late call may have added jobs since, and a delayed one holds its record.
      const holders = jobs.queues.filter(({ definition }) => definition.holdsRecords);
      const heldOffset = Math.min(jobs.stored.length, ...holders.map((q) => q.firstOffset));
      return !removes || jobs.logStartOffset >= heldOffset;
    });
    // A replica can know the commit index, and have every record, before it has applied the commands.
    const hasApplied = ({ process }: PartitionMember): boolean =>
      (process?.replica?.appliedIndex ?? Infinity) >= jobs.lastIndex;
    await this.#until("every replica has everything", () => {
      return cluster.isCaughtUp && cluster.members.every(hasApplied);
    });
    answers.checkAcknowledged();
    await this.#until("a queue without jobs takes no memory", () => {
      // A late call may have brought jobs back.
      const hasJobs = jobs.queues.some((queue) => queue.jobs.size > 0);
      return hasJobs || cluster.members.every((member) => this.#isEmpty(member));
    });
  }

  /** Every schedule must fire again. It is then removed, so that the queues can empty. */
  async #endSchedules(): Promise<void> {
    const { schedules, jobs, clock } = this.#run;
    const sinceMs = clock.wallMs();
    while (!(await schedules.removeResumed(sinceMs))) {
      // Parked jobs can fill the topic, or keep a schedule's previous job from finishing.
      for (const queue of jobs.queues) if (this.#isAtRest(queue)) await this.#clearParked(queue);
      await this.#until("every schedule fires again", () => true);
    }
  }

  async #drain(number: number): Promise<void> {
    const { jobs } = this.#run;
    const queue = (): LedgerQueue => present(jobs.queueOf(number), `queue ${number}`);
    do {
      await this.#until(`the jobs of queue ${number} are done`, () => this.#isAtRest(queue()));
      await this.#compareCounts(number);
      await this.#clearParked(queue());
      await this.#until(`queue ${number} empties`, () => true);
    } while (queue().jobs.size > 0);
  }

  /** Revives the dead jobs, and purges those that are superseded or of a far time. */
  async #clearParked(queue: LedgerQueue): Promise<void> {
    const { number } = queue.definition;
    const farMs = this.#run.clock.wallMs() + FAR_MS;
    const left = [...queue.jobs.values()];
    if (left.some(({ state }) => state === "dead")) {
      await this.#order("revive", number, { states: ["dead"] });
    }
    // A folded job has the time of its earliest neighbour, so the time would not select it.
    for (const { offset, dueMs, state, isSuperseded } of left) {
      if (state === "dead" ? isSuperseded !== true : dueMs <= farMs) continue;
      const states = state === "dead" ? [state] : (["delayed", "retrying"] as const);
      const range = { fromOffset: offset, endOffset: offset + 1 };
      await this.#order("purge", number, { states, ...range });
    }
  }

  /** Whether only an operator can move the queue on. */
  #isAtRest(queue: LedgerQueue): boolean {
    const farMs = this.#run.clock.wallMs() + FAR_MS;
    const isParked = ({ state, dueMs }: LedgerJob): boolean =>
      state === "dead" || (["delayed", "retrying", "resting"].includes(state) && dueMs > farMs);
    const active = [...queue.jobs.values()].filter((job) => !isParked(job));
    if (active.length === 0) return true;
    const { leader } = this.#run.cluster;
    const served = leader && this.#run.servedBy(leader);
    const bounds = served?.queues.status(queue.definition.number)?.bounds ?? [];
    if (bounds.includes("entries")) return true;
    // The others wait behind a key that a parked job holds.
    const isBehind = ({ state }: LedgerJob): boolean =>
      state === "waiting" || (state === "unseen" && bounds.includes("look-ahead"));
    return active.every(isBehind) && queue.readyInSight(this.#run.jobs.lookAheadMax).length === 0;
  }

  /** The counts are compared when no change has committed during the call. */
  async #compareCounts(number: number): Promise<void> {
    const { jobs } = this.#run;
    await this.#link.call(async ({ queues }) => {
      const before = jobs.lastIndex;
      const status = await queues.describe(number);
      const queue = jobs.queueOf(number);
      if (queue === undefined || jobs.lastIndex !== before) return;
      // A queue at a bound has not passed the jobs that were cancelled ahead of its scan.
      const firstOffset = Math.min(queue.firstOffset, jobs.stored.length);
      const isStopped = status.bounds.length > 0 && status.startOffset === status.doneOffset;
      const doneOffset = isStopped ? Math.max(status.doneOffset, firstOffset) : status.doneOffset;
      const found = summaryOf({ ...status, doneOffset });
      const expected = summaryOfLedger(queue, jobs.stored.length);
      must(found === expected, `counts are true: queue ${number} has ${expected}, not ${found}`);
      jobs.coverage.add("counts compared");
    });
  }

  async #order(type: "revive" | "purge", queue: number, selection: JobSelection): Promise<void> {
    const { requests } = this.#run.jobs;
    await this.#link.call(({ queues }: Served) =>
      requests.carryOut({ type, queue, selection }, () => queues[type](queue, selection)),
    );
  }

  /** A job that was cancelled before its scan is remembered until that scan has committed. */
  #isEmpty({ process }: PartitionMember): boolean {
    const set = process?.replica && this.#run.replicas.states.check(process.replica);
    return [...(set?.queues.values() ?? [])].every(({ jobs, locks, cancelled, failures }) => {
      return jobs.blocks.length + locks.size + cancelled.size + failures.size === 0;
    });
  }

  /** Waits at least once. */
  async #until(what: string, isReached: () => boolean): Promise<void> {
    do {
      const isInTime = this.#run.clock.monotonicMs() < this.#deadlineMs;
      must(isInTime, `progress without faults: ${what}; left: ${this.#describeLeft()}`);
      await this.#link.sleep(POLL_MS);
    } while (!isReached());
  }

  #describeLeft(): string {
    if (this.#run.clock.monotonicMs() < this.#deadlineMs) return "";
    const jobs = this.#run.jobs.queues.flatMap((queue) => [...queue.jobs.values()]);
    return jobs.map(({ offset, state }) => `${offset} ${state}`).join(", ");
  }
}

function summaryOf({ counts, doneOffset, lostCount }: QueueStatus): string {
  const { waiting, delayed, locked, retrying, dead } = counts;
  return [waiting, delayed, locked, retrying, dead, doneOffset, lostCount].join();
}

function summaryOfLedger(queue: LedgerQueue, endOffset: number): string {
  const states = [
    ["waiting", "unseen", "yielded"],
    ["delayed"],
    ["locked"],
    ["retrying", "resting"],
    ["dead"],
  ] as const;
  const counts = states.map((each) => queue.inState(...each).length);
  return [...counts, Math.min(queue.firstOffset, endOffset), queue.lostCount].join();
}
