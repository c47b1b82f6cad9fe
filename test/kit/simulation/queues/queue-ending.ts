import { present } from "@stratalog/base";
import type { Queue, Stratalog } from "@stratalog/client";
import { topicByName, type TopicImage } from "@stratalog/metadata";
import type { QueueStatus, ScheduleDefinition } from "@stratalog/queues";
import { followSchedules } from "@stratalog/services";
import { must } from "@stratalog/simulator";
import { expectedCode } from "../runner/client-process.ts";
import type { QueueReplicas } from "./queue-replicas.ts";
import { JOBS_TOPIC } from "./queue-shape.ts";
import type { QueueWorld } from "./queue-world.ts";
import type { LedgerJob, LedgerQueue } from "./rules/ledger-queue.ts";

/** A job that is due later than this is not waited for. */
const FAR_MS = 20_000;

/**
 * The end of a run, without faults. Workers must finish every job that is due. Then an operator
 * revives the dead and purges those of a far time, and nothing may be left on any replica.
 */
export class QueueEnding {
  readonly #run: QueueWorld;
  readonly #replicas: QueueReplicas;
  readonly #queues: ReadonlyMap<string, Queue>;
  readonly #sinceMs: number;

  constructor(run: QueueWorld, replicas: QueueReplicas, log: Stratalog) {
    this.#run = run;
    this.#replicas = replicas;
    this.#queues = new Map(run.shape.names.map((name) => [name, log.queue({ name })]));
    this.#sinceMs = run.world.kernel.wallMs();
  }

  /** Does what an operator can do now, and says what is left. A late call may undo any of it. */
  async advance(): Promise<readonly string[]> {
    const { jobs, world } = this.#run;
    if (world.cluster.machines.some(({ isReady }) => !isReady)) return ["a broker is not ready"];
    try {
      for (const { name, isPaused } of this.#topic.queues ?? []) {
        if (isPaused) await this.#named(name).resume();
      }
      await this.#removeResumed();
      for (const queue of jobs.queues) {
        if (queue.jobs.size === 0 || !this.#isAtRest(queue)) continue;
        await this.#compareCounts(queue.definition.number);
        await this.#clearParked(queue);
      }
      const unfinished = this.unfinished();
      if (unfinished.length > 0) return unfinished;
      const left = this.#leftovers();
      if (left.length > 0) return left;
      for (const { definition } of jobs.queues) await this.#compareCounts(definition.number);
      return [];
    } catch (error) {
      return [`a call fails with ${expectedCode(error)}`];
    }
  }

  get #topic(): TopicImage {
    return present(topicByName(this.#run.world.cluster.image, JOBS_TOPIC), "the topic");
  }

  get #schedules(): readonly ScheduleDefinition[] {
    return [...followSchedules(0)(this.#topic).schedules.values()];
  }

  #named(name: string): Queue {
    return present(this.#queues.get(name), `queue ${name}`);
  }

  /** The queues, schedules and jobs that keep the run from ending. */
  unfinished(): readonly string[] {
    const { queues } = this.#run.jobs;
    const wanted = (this.#topic.queues ?? []).map(({ number }) => number).join();
    const open = queues.map(({ definition }) => definition.number).join();
    return [
      ...(open === wanted ? [] : [`the open queues are ${open}, not ${wanted}`]),
      ...this.#schedules.map((s) => `schedule ${s.name} is silent`),
      ...queues.flatMap(({ jobs, definition: { name } }) =>
        Array.from(jobs.values(), ({ offset, state }) => `job ${offset} of ${name} is ${state}`),
      ),
    ];
  }

  #leftovers(): readonly string[] {
    const { jobs, shape } = this.#run;
    const removes = shape.keeps === "undone" && jobs.queues.some((q) => q.definition.holdsRecords);
    if (removes && jobs.logStartOffset < jobs.stored.length) return ["done records are kept"];
    return this.#replicas.running.flatMap(({ machine, replica }) => {
      if (replica.appliedIndex < jobs.lastIndex) return `broker ${machine.id} is behind`;
      const states = [...(this.#replicas.states.check(replica)?.queues.values() ?? [])];
      const isEmpty = states.every(({ jobs: { blocks }, locks, cancelled, failures }) => {
        return blocks.length + locks.size + cancelled.size + failures.size === 0;
      });
      return isEmpty ? [] : `a queue without jobs takes memory on broker ${machine.id}`;
    });
  }

  /** Every schedule must fire again. It is then removed, so that the queues can empty. */
  async #removeResumed(): Promise<void> {
    const { firings, world, coverage } = this.#run;
    for (const schedule of this.#schedules) {
      const timeMs = firings.lastTimeMs(schedule);
      if (timeMs <= this.#sinceMs || timeMs > world.kernel.wallMs()) continue;
      coverage.add("schedule resumed");
      await this.#named(schedule.queueName).unschedule(schedule.name);
    }
  }

  /** Revives the dead jobs, and cancels those that are superseded or of a far time. */
  async #clearParked({ definition, jobs }: LedgerQueue): Promise<void> {
    const queue = this.#named(definition.name);
    const farMs = this.#run.world.kernel.wallMs() + FAR_MS;
    const left = [...jobs.values()];
    const useless = left.filter((job) =>
      job.state === "dead" ? job.isSuperseded : job.dueMs > farMs,
    );
    if (left.some(({ state }) => state === "dead")) await queue.revive({ max: Infinity });
    await Promise.all(useless.map(({ offset }) => queue.cancel({ partition: 0, offset })));
  }

  /** Whether only an operator can move the queue on. */
  #isAtRest(queue: LedgerQueue): boolean {
    const farMs = this.#run.world.kernel.wallMs() + FAR_MS;
    const isParked = ({ state, dueMs }: LedgerJob): boolean =>
      state === "dead" || (["delayed", "retrying", "resting"].includes(state) && dueMs > farMs);
    const active = [...queue.jobs.values()].filter((job) => !isParked(job));
    if (active.length === 0) return true;
    const bounds = this.#replicas.leader?.queues.status(queue.definition.number)?.bounds ?? [];
    if (bounds.includes("entries")) return true;
    // The others wait behind a key that a parked job holds.
    const isBehind = ({ state }: LedgerJob): boolean =>
      state === "waiting" || (state === "unseen" && bounds.includes("look-ahead"));
    return active.every(isBehind) && queue.readyInSight(this.#run.jobs.lookAheadMax).length === 0;
  }

  /** The counts are compared when no change has committed during the call. */
  async #compareCounts(number: number): Promise<void> {
    const { jobs } = this.#run;
    const queues = this.#replicas.leader?.queues;
    if (queues === undefined) return;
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
