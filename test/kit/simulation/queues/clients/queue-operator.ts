import type { JobSelection, Queue, Stratalog } from "@stratalog/client";
import { PRIORITY_DEFAULT } from "@stratalog/record-batch";
import { CALL } from "../../changing-cluster.ts";
import { type ClientProcess, expectedCode } from "../../runner/client-process.ts";
import { drawQueue, JOBS_TOPIC } from "../queue-shape.ts";
import type { QueueWorld } from "../queue-world.ts";
import type { LedgerQueue } from "../rules/ledger-queue.ts";
import { recordOfJob } from "../sim-job.ts";

const TASKS = ["revive", "revive", "cancel", "purge", "describe", "peek", "pause"] as const;
/** They end many jobs at once, so most runs do without each. */
const ROUGH_TASKS = ["reset", "recreate", "delete-records"] as const;
type Task = (typeof TASKS | typeof ROUGH_TASKS)[number] | "abort";

const PURGED_STATES = ["waiting", "delayed", "retrying", "dead"] as const;
const PAUSE_MS_MAX = 600;
/** The patterns share times, so that a changed schedule could repeat one of its predecessor's. */
const TIMINGS = [{ cron: "* * * * * *" }, { cron: "0-59 * * * * *" }, { everyMs: 1_000 }];

/** Looks at queues and changes them through the SDK, while the workers work. */
export class QueueOperator {
  readonly #run: QueueWorld;
  readonly #process: ClientProcess;
  readonly #log: Stratalog;

  constructor(run: QueueWorld, process: ClientProcess) {
    this.#run = run;
    this.#process = process;
    this.#log = process.sdk();
  }

  /** Does not wait for its answers, and resolves once the faults have ended. */
  async operate(): Promise<void> {
    const { world, shape, jobs } = this.#run;
    const { dice } = world;
    const aborts: readonly Task[] = shape.hasQueueOptions ? ["abort", "abort", "abort"] : [];
    const tasks = [...TASKS, ...aborts, ...ROUGH_TASKS.filter(() => dice.oneIn(3))];
    const queues = shape.names.map((name) => this.#log.queue({ name }));
    const begin = (work: Promise<unknown>): void => world.spawn(work.catch(expectedCode));
    while (world.isStormy) {
      const queue = dice.pick(queues);
      const known = jobs.queues.findLast(({ definition }) => definition.name === queue.name);
      begin(known ? this.#carryOut(dice.pick(tasks), queue, known) : this.#create(queue));
      if (shape.hasSchedules && dice.oneIn(2)) begin(this.#changeSchedule(queue));
      await this.#process.sleep(dice.below(PAUSE_MS_MAX));
    }
  }

  async #carryOut(task: Task, queue: Queue, known: LedgerQueue): Promise<unknown> {
    const { world, jobs, coverage } = this.#run;
    const { name } = queue;
    const offset = this.#drawOffset(
      task === "abort" ? known.inState("locked") : [...known.jobs.values()],
    );
    const place = { partition: 0, offset };
    world.cluster.note(`operator: ${task} of queue ${name}, offset ${offset}`);
    switch (task) {
      case "revive":
      case "purge":
        return await queue[task](this.#drawSelection(task, offset));
      case "cancel":
        return await queue.cancel(place);
      case "abort":
        return await queue.cancel(place, { abort: true });
      case "describe":
        return await this.#log.admin().describeQueue(name);
      case "peek":
        return await queue.peek({ partition: 0, fromOffset: offset, max: 5 });
      case "pause":
        await queue.pause();
        coverage.add("queue paused");
        await this.#process.sleep(world.dice.below(PAUSE_MS_MAX));
        return await queue.resume();
      case "recreate":
        await this.#log.admin().deleteQueue(name);
        return await this.#create(queue);
      case "reset":
        // Only Kafka's protocol resets a queue.
        return await this.#process.askServices(name, {
          step: "reset",
          work: ({ queues }) => queues.reset({ name }, [place], CALL),
        });
      case "delete-records": {
        const before = Math.min(offset, jobs.stored.length);
        jobs.requests.deletedBelow = Math.max(jobs.requests.deletedBelow, before);
        return await this.#log
          .admin()
          .deleteRecords(JOBS_TOPIC, { partition: 0, before: { offset: before } });
      }
    }
  }

  #create({ name }: Queue): Promise<unknown> {
    return this.#log.admin().createQueue(drawQueue(this.#run.world.dice, this.#run.shape, name));
  }

  async #changeSchedule(queue: Queue): Promise<void> {
    const { world, jobs, coverage } = this.#run;
    const { dice } = world;
    const name = dice.pick(["x", "x", "x", "y"]);
    if (dice.oneIn(2) && (await queue.unschedule(name))) coverage.add("schedule removed");
    if (dice.oneIn(6)) return;
    // With a clock that goes back, the new definition meets times that have fired.
    if (dice.oneIn(3)) this.#run.jumpClock(1);
    const plain = { priority: PRIORITY_DEFAULT, dueMs: undefined, hasBadHeader: false };
    const { value } = recordOfJob(jobs.make({ ...plain, key: undefined }));
    await queue.schedule({ name, value, ...dice.pick(TIMINGS) });
    coverage.add("schedule set");
  }

  /** Mostly that of one of these jobs. */
  #drawOffset(likely: readonly { readonly offset: number }[]): number {
    const { world, jobs } = this.#run;
    const isAny = likely.length === 0 || world.dice.oneIn(5);
    return isAny ? world.dice.below(jobs.stored.length + 2) : world.dice.pick(likely).offset;
  }

  #drawSelection(task: "revive" | "purge", offset: number): JobSelection {
    const { dice } = this.#run.world;
    const isNarrow = task === "purge" ? !dice.oneIn(8) : dice.oneIn(3);
    return {
      state: task === "revive" ? "dead" : [dice.pick(PURGED_STATES), dice.pick(PURGED_STATES)],
      ...(isNarrow && { partition: 0, fromOffset: offset, endOffset: offset + 1 + dice.below(4) }),
      ...(dice.oneIn(6) && { code: "A" }),
      max: dice.oneIn(3) ? 1 + dice.below(4) : Infinity,
      dryRun: dice.oneIn(6),
    };
  }
}
