import { JOB_STATES, type JobSelection, type QueueDefinition } from "@stratalog/queues";
import { must } from "../raft/violation.ts";
import { ClientLink, type Served } from "./client-link.ts";
import { Dice } from "./dice.ts";
import type { QueueShape } from "./queue-shape.ts";
import type { QueueWorld } from "./queue-world.ts";
import { jobIdsOf } from "./sim-job.ts";

const TASKS = ["revive", "cancel", "purge", "describe", "peek", "pause"] as const;
/** They end many jobs at once, so most runs do without each. */
const ROUGH_TASKS = ["reset", "recreate", "delete-records"] as const;
type Task = (typeof TASKS | typeof ROUGH_TASKS)[number] | "abort";

const PAUSE_MS_MAX = 700;
const TIMEOUT_MS = 1000;

/** Looks at queues and changes them while the workers work. It does not wait for its answers. */
export class SimOperator {
  readonly #world: QueueWorld;
  readonly #names: readonly string[];
  readonly #dice: Dice;
  readonly #link: ClientLink;
  readonly #tasks: readonly Task[];

  constructor(world: QueueWorld, { names, hasQueueOptions }: QueueShape) {
    this.#world = world;
    this.#names = names;
    this.#dice = new Dice(world.cluster.kernel.random.fork("operator"));
    this.#link = new ClientLink(world, this.#dice);
    const aborts: readonly Task[] = hasQueueOptions ? ["abort", "abort"] : [];
    this.#tasks = [...TASKS, "revive", ...aborts, ...ROUGH_TASKS.filter(() => this.#dice.oneIn(3))];
  }

  /** Resolves once faults have ended, with every queue there and none paused. */
  async run(): Promise<void> {
    const [world, dice] = [this.#world, this.#dice];
    for (const name of this.#names) if (!dice.oneIn(4)) world.topic.create(name);
    for (;;) {
      await this.#link.sleep(dice.below(PAUSE_MS_MAX));
      if (world.isCalm) break;
      const name = dice.pick(this.#names);
      const queue = world.topic.named(name);
      if (queue === undefined) world.topic.create(name);
      else this.#begin(queue.isPaused && dice.oneIn(2) ? "pause" : dice.pick(this.#tasks), queue);
    }
    for (const name of this.#names) {
      if (world.topic.named(name) === undefined) world.topic.create(name);
      world.topic.setPaused(name, false);
    }
  }

  #begin(task: Task, { name, number, isPaused }: QueueDefinition): void {
    const { topic, coverage, cluster } = this.#world;
    cluster.kernel.note(`operator ${task} ${number}`);
    if (task === "pause") {
      topic.setPaused(name, !isPaused);
      if (!isPaused) coverage.add("queue paused");
    } else if (task === "recreate") {
      topic.delete(name);
      if (this.#dice.oneIn(2)) topic.create(name);
    } else {
      void this.#link.call((served) => this.#serve(task, served, number));
    }
  }

  async #serve(task: Exclude<Task, "pause" | "recreate">, served: Served, queue: number) {
    const { requests } = this.#world.jobs;
    const { queues, replica } = served;
    const offset = this.#anyOffset(queue);
    switch (task) {
      case "revive":
      case "purge": {
        const selection = this.#selection(task, offset);
        const call = (): Promise<number> => queues[task](queue, selection);
        const isDry = selection.isDryRun === true;
        const count = await (isDry
          ? call()
          : requests.carryOut({ type: task, queue, selection }, call));
        must(count <= (selection.maxJobs ?? Infinity), `${task} keeps its bound: ${count}`);
        return;
      }
      case "cancel":
        return await this.#cancel(served, queue, offset);
      case "abort":
        return await this.#abort(served, queue);
      case "describe":
        return await this.#describe(served, queue);
      case "peek":
        return await this.#peek(served, queue, offset);
      case "reset": {
        const at = Math.max(replica.logStartOffset, Math.min(offset, replica.highWatermark));
        const order = { type: "reset", queue, offset: at } as const;
        return await requests.carryOut(order, () => queues.reset(queue, at));
      }
      case "delete-records": {
        const before = Math.min(offset, replica.highWatermark);
        requests.deletedBelow = Math.max(requests.deletedBelow, before);
        await replica.deleteRecords({ before, timeoutMs: TIMEOUT_MS });
      }
    }
  }

  /** Mostly that of a job which is not done. */
  #anyOffset(queue: number): number {
    const { jobs } = this.#world;
    const open = [...(jobs.queueOf(queue)?.jobs.keys() ?? [])];
    const isAny = open.length === 0 || this.#dice.oneIn(4);
    return isAny ? this.#dice.below(jobs.stored.length + 2) : this.#dice.pick(open);
  }

  #selection(task: "revive" | "purge", offset: number): JobSelection {
    const dice = this.#dice;
    const isNarrow = task === "purge" ? !dice.oneIn(8) : dice.oneIn(3);
    return {
      states: task === "revive" ? ["dead"] : [dice.pick(JOB_STATES), dice.pick(JOB_STATES)],
      ...(isNarrow && { fromOffset: offset, endOffset: offset + 1 + dice.below(4) }),
      code: dice.oneIn(6) ? "A" : undefined,
      maxJobs: dice.oneIn(3) ? 1 + dice.below(4) : undefined,
      isDryRun: dice.oneIn(6),
    };
  }

  async #cancel({ queues }: Served, queue: number, offset: number): Promise<void> {
    const { jobs, answers } = this.#world;
    const isStored = offset < answers.acknowledgedOffset;
    const selection = { states: JOB_STATES, fromOffset: offset, endOffset: offset + 1 };
    const order = { type: "purge", queue, selection } as const;
    const result = await jobs.requests.carryOut(order, () => queues.cancel(queue, offset));
    if (result === "locked" || (result === "not-found" && !isStored)) return;
    const isGone = jobs.hasFinished(queue, offset) || offset < jobs.logStartOffset;
    must(isGone, `"${result}" is true: offset ${offset} of queue ${queue}`);
  }

  async #abort({ queues }: Served, queue: number): Promise<void> {
    const { jobs } = this.#world;
    const locked = jobs.queueOf(queue)?.inState("locked") ?? [];
    if (locked.length === 0) return;
    const { offset } = this.#dice.pick(locked);
    const range = { fromOffset: offset, endOffset: offset + 1 };
    const abort = { type: "abort", queue, selection: { ...range, states: ["locked"] } } as const;
    // A job that has left its lock by then is simply cancelled.
    const purge = { type: "purge", queue, selection: { ...range, states: JOB_STATES } } as const;
    const call = () => queues.cancelJobs(queue, offset, { aborts: true });
    await jobs.requests.carryOut(purge, () => jobs.requests.carryOut(abort, call));
  }

  async #describe({ queues }: Served, queue: number): Promise<void> {
    const { jobs, answers } = this.#world;
    const { acknowledgedOffset } = answers;
    const { endOffset, doneOffset } = await queues.describe(queue);
    must(endOffset >= acknowledgedOffset, `counts have what was acknowledged: ${endOffset}`);
    for (let offset = 0; offset < doneOffset; offset++) {
      must(jobs.hasFinished(queue, offset), `jobs below the done offset are done: ${offset}`);
    }
  }

  async #peek({ queues }: Served, queue: number, fromOffset: number): Promise<void> {
    const request = { states: JOB_STATES, fromOffset, maxJobs: 5, maxBytes: 10_000 };
    const peeked = await queues.peek(queue, request);
    for (const [offset, id] of peeked.batches.flatMap(jobIdsOf)) {
      const isListed = peeked.jobs.some((job) => job.offset === offset);
      const isRight = isListed && this.#world.jobs.stored[offset]?.id === id;
      must(isRight, `a list has the records of its jobs: offset ${offset}`);
    }
  }
}
