import { present } from "@stratalog/base";
import type {
  QueueDefinition,
  ScheduleDefinition,
  ScheduleOutcome,
  ScheduleTiming,
} from "@stratalog/queues";
import { PRIORITY_DEFAULT } from "@stratalog/record-batch";
import type { PartitionMember } from "../../partition/partition-process.ts";
import type { FaultPlan } from "../../raft/fault-plan.ts";
import { ClientLink } from "../client-link.ts";
import type { Dice } from "../dice.ts";
import type { QueueWorld } from "../queue-world.ts";
import { recordOfJob } from "../sim-job.ts";
import { FiringLedger } from "./firing-ledger.ts";

interface FaultyWorld extends QueueWorld {
  readonly faults: FaultPlan<PartitionMember>;
  jumpClock(member: PartitionMember): void;
}

const NAMES = ["x", "y"];
/** They share many times, so that a changed schedule could repeat one of its predecessor's. */
const TIMINGS: readonly ScheduleTiming[] = [
  ...[250, 250, 500, 500, 1000, 2000].map(
    (everyMs) => ({ type: "every", everyMs, anchorMs: 0 }) as const,
  ),
  { type: "cron", cron: "* * * * * *", timeZone: "UTC" },
];
/** A large record is more often separated from the entry that announces it. */
const PADDING = { key: "padding", value: new Uint8Array(1200) };
const PAUSE_MS_MAX = 1000;
/** One in so many proposals of a job is followed by a fault, within `FIRING_MS`. */
const FIRING_FAULT_RATE = 8;
const FIRING_MS = 8;

/** Sets and removes schedules as the service and the controller do, and aims faults at them. */
export class SimSchedules {
  readonly firings: FiringLedger;
  readonly #world: FaultyWorld;
  readonly #dice: Dice;
  readonly #link: ClientLink;

  constructor(world: FaultyWorld, dice: Dice) {
    this.firings = new FiringLedger(world);
    this.#world = world;
    this.#dice = dice;
    this.#link = new ClientLink(world, dice);
  }

  /** Resolves once faults have ended. */
  async run(): Promise<void> {
    const [world, dice] = [this.#world, this.#dice];
    while (!world.isCalm) {
      const { queues } = world.topic.newest;
      if (queues.length > 0 && world.jobs.allowsExtendedFormat()) {
        this.#change(dice.pick(queues), dice.pick(NAMES));
      }
      await this.#link.sleep(dice.below(PAUSE_MS_MAX));
    }
  }

  /** A leader has proposed the outcome of a time. */
  onTime(member: PartitionMember, outcome: ScheduleOutcome): void {
    const world = this.#world;
    if (outcome !== "added") return world.coverage.add(`schedule ${outcome} a time`);
    if (this.#dice.oneIn(2)) world.jumpClock(member);
    if (!this.#dice.oneIn(FIRING_FAULT_RATE)) return;
    world.cluster.kernel.schedule(this.#dice.below(FIRING_MS), () => {
      if (world.isCalm) return;
      world.coverage.add("fault at a firing");
      world.faults.strike(member);
    });
  }

  /** Removes the schedules that have fired since `sinceMs`. Returns whether none can fire now. */
  async removeResumed(sinceMs: number): Promise<boolean> {
    const { topic, coverage } = this.#world;
    for (const definition of topic.newest.schedules) {
      if (!this.firings.hasFiredSince(definition, sinceMs)) continue;
      coverage.add("schedule resumed");
      this.#replace(definition, undefined);
    }
    const { schedules, revision, queues } = topic.newest;
    if (schedules.length > 0) return false;
    return await this.#fence(present(queues[0], "queue").number, revision);
  }

  #change(queue: QueueDefinition, name: string): void {
    const { topic, coverage, cluster } = this.#world;
    const before = topic.newest.schedules.find((s) => s.queue === queue.number && s.name === name);
    const changes = ["changed", "changed", "recreated", "recreated", "removed"] as const;
    const change = before === undefined ? "created" : this.#dice.pick(changes);
    cluster.kernel.note(`schedule ${name} of queue ${queue.number} ${change}`);
    coverage.add(`schedule ${change}`);
    if (change === "changed") return this.#replace(before, this.#define(queue, name, before));
    if (change !== "created") this.#replace(before, undefined);
    if (change !== "removed") this.#replace(undefined, this.#define(queue, name, undefined));
  }

  #define(
    { number: queue, name: queueName }: QueueDefinition,
    name: string,
    before: ScheduleDefinition | undefined,
  ): ScheduleDefinition {
    const [{ topic, jobs, cluster }, dice] = [this.#world, this.#dice];
    const revision = topic.newest.revision + 1;
    // Any broker may take the definition, and its clock may be wrong.
    const sinceMs = dice.pick(cluster.members).node.clock.wallMs();
    const plain = { priority: PRIORITY_DEFAULT, dueMs: undefined, hasBadHeader: false };
    const made = jobs.make({ ...plain, key: undefined });
    const headers = dice.oneIn(3) ? [PADDING] : [];
    const job = { key: null, value: recordOfJob(made, sinceMs).value, headers };
    const timing = dice.pick(TIMINGS);
    const identity = before ?? { queue, queueName, name, createdRevision: revision, usedTimes: [] };
    const definition =
      before?.timing === timing
        ? { ...before, job }
        : { ...identity, timing, timingRevision: revision, sinceMs, job };
    this.firings.onDefined(made.id, definition);
    return definition;
  }

  #replace(before: ScheduleDefinition | undefined, after: ScheduleDefinition | undefined): void {
    const { topic } = this.#world;
    const others = topic.newest.schedules.filter((each) => each !== before);
    topic.setSchedules(after === undefined ? others : [...others, after]);
    if (before !== undefined) this.#world.watch(this.#confirmEnd(before, topic.newest.revision));
  }

  async #confirmEnd(definition: ScheduleDefinition, revision: number): Promise<void> {
    while (!this.#world.isCalm) {
      if (await this.#fence(definition.queue, revision)) return this.firings.onFenced(definition);
      await this.#link.sleep(this.#dice.below(PAUSE_MS_MAX));
    }
  }

  /** Returns whether a leader has promised that nothing fires by metadata before `revision`. */
  async #fence(queue: number, revision: number): Promise<boolean> {
    const outcome = await this.#link.call(({ schedules }) =>
      schedules.describe(queue, { revision }),
    );
    return outcome.ok;
  }
}
