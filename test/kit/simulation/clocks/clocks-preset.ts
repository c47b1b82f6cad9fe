import { present } from "@stratalog/base";
import type { PartitionJobs } from "@stratalog/services/testing";
import { type Dice, must } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import type { Faults } from "../faults/faults.ts";
import type { Plan, Simulation, WorkloadRun } from "../runner/simulation.ts";
import type { World } from "../runner/world.ts";
import { HOUR_MS, LeaderCalls, QUEUE } from "./clock-cluster.ts";

const COVERED = [
  "fault clock jump",
  "new leader",
  "restart of all",
  "duplicate id",
  "retry",
  "expired lock",
];
const [WINDOW_MS, BACKOFF_MS, LOCK_MS] = [20_000, 6_000, 5_000];
/** A leader looks at its clock once a second, and ignores a difference of up to a second. */
const SLACK_MS = 2_500;
const HOURS = [-9, -2, 0, 2, 9];

/** A job that is locked or backing off, and so must stay away for a time and then come back. */
interface AwayJob {
  readonly reason: "expired lock" | "retry";
  readonly sinceMs: number;
}

/** Windows, backoffs and locks keep their length while wall clocks jump by hours. */
export function clocksPreset(dice: Dice): Plan {
  const config = { "message.id.window.ms": String(WINDOW_MS) };
  return {
    founders: dice.oneIn(4) ? 1 : 3,
    topics: [{ name: "orders", partitionCount: 1, config }],
    workloads: [{ open: (simulation) => new Durations(simulation) }],
    // The workload strikes between its calls, so that it knows how long each wait should be.
    faults: [],
    skewsMs: HOURS.map((hours) => hours * HOUR_MS),
    stormMs: 55_000,
    covered: COVERED,
  };
}

class Durations implements WorkloadRun {
  readonly #world: World;
  readonly #faults: Faults;
  readonly #calls: LeaderCalls;
  readonly #sent: { readonly id: string; readonly atMs: number }[] = [];
  /** By offset. */
  readonly #away = new Map<number, AwayJob>();
  /** A new leader restarts the locks, and may restart a backoff. */
  #leadership = { epoch: -1, sinceMs: 0 };
  /** A clock that went forward while all brokers were down looks like downtime, which ends backoffs. */
  #allDownMs = -Infinity;

  constructor({ world, faults }: Simulation) {
    this.#world = world;
    this.#faults = faults;
    this.#calls = new LeaderCalls(world.cluster);
  }

  async prepare(): Promise<void> {
    const { cluster } = this.#world;
    const backoff = { backoffMs: BACKOFF_MS, backoffMaxMs: BACKOFF_MS };
    const queue = { ...QUEUE, topic: "orders", lockMs: LOCK_MS, attempts: 100, ...backoff };
    await cluster.settled(cluster.services.queues.create(queue, CALL));
    await cluster.pass(1_000);
  }

  async tick(): Promise<void> {
    await this.#sendIds();
    await this.#work(`worker-${this.#world.next()}`);
    await this.#disturb();
    await this.#world.cluster.pass(1_000);
  }

  async check(): Promise<void> {
    await this.#world.cluster.pass(WINDOW_MS + 35_000);
    await this.#work("last worker");
    const { id } = present(this.#sent.at(-1), "an id");
    must(await this.#calls.send(id), `a window ends once the clocks are right: ${id}`);
  }

  /** Sends a new id, and repeats the oldest one in the window. */
  async #sendIds(): Promise<void> {
    const fresh = { id: `id-${this.#sent.length}`, atMs: this.#world.nowMs };
    this.#sent.push(fresh);
    await this.#calls.send(fresh.id);
    const { id, atMs } =
      this.#sent.find((each) => this.#world.nowMs - each.atMs < WINDOW_MS) ?? fresh;
    const isStored = await this.#calls.send(id);
    const ageMs = this.#world.nowMs - atMs;
    must(
      !isStored || ageMs >= WINDOW_MS,
      `an id is stored once in its window: ${id} after ${ageMs} ms`,
    );
    if (!isStored) this.#world.coverage.add("duplicate id");
  }

  /** Takes jobs until none is left. Any job that is overdue then has stalled. */
  async #work(worker: string): Promise<void> {
    for (;;) {
      const askedMs = this.#world.nowMs;
      const taken = await this.#calls.take(worker);
      if (taken === undefined) return await this.#checkStalls(askedMs);
      await this.#handle(taken, askedMs);
    }
  }

  async #handle(taken: PartitionJobs, askedMs: number): Promise<void> {
    const offsets = taken.jobs.flatMap(({ offset, count }) =>
      Array.from({ length: count }, (_, at) => offset + at),
    );
    for (const offset of offsets) this.#checkReturn(offset);
    const action = this.#world.dice.pick(["done", "retry", "release", "hang"] as const);
    if (action !== "hang") {
      const delay = action === "release" && { delayMs: BACKOFF_MS, yields: true };
      if (!(await this.#calls.settle(taken, { action, ...delay })) || action === "done") return;
    }
    const reason = action === "hang" ? "expired lock" : "retry";
    for (const offset of offsets) this.#away.set(offset, { reason, sinceMs: askedMs });
  }

  #checkReturn(offset: number): void {
    const job = this.#away.get(offset);
    if (job === undefined) return;
    this.#away.delete(offset);
    this.#world.coverage.add(job.reason);
    const awayMs = this.#world.nowMs - job.sinceMs;
    const name = `offset ${offset} after ${awayMs} ms`;
    const lockMs = job.reason === "expired lock" ? LOCK_MS : 0;
    must(awayMs >= lockMs, `a locked job goes to no second worker: ${name}`);
    const isWhole = awayMs >= lockMs + BACKOFF_MS - SLACK_MS;
    must(isWhole || this.#allDownMs >= job.sinceMs, `no backoff is cut short: ${name}`);
  }

  async #checkStalls(askedMs: number): Promise<void> {
    const { leaderEpoch: epoch } = await this.#world.cluster.leader(0);
    if (epoch !== this.#leadership.epoch) this.#leadership = { epoch, sinceMs: this.#world.nowMs };
    for (const [offset, { reason, sinceMs }] of this.#away) {
      const awayMs = askedMs - Math.max(sinceMs, this.#leadership.sinceMs);
      const mostMs = (reason === "expired lock" ? LOCK_MS : 0) + BACKOFF_MS + SLACK_MS;
      must(awayMs <= mostMs, `no retry stalls: offset ${offset} after ${awayMs} ms`);
    }
  }

  async #disturb(): Promise<void> {
    const { cluster, coverage, dice } = this.#world;
    const [leader, all] = [cluster.leaderId(0) ?? 1, cluster.machines.map(({ id }) => id)];
    if (dice.oneIn(4)) {
      this.#faults.strike("clock jump", dice.pick([leader, dice.pick(all)]));
    } else if (dice.oneIn(10)) {
      const down = dice.pick([[leader], all]);
      coverage.add(down.length === all.length ? "restart of all" : "new leader");
      if (down.length === all.length) this.#allDownMs = this.#world.nowMs;
      for (const id of down) this.#faults.strike("boot with a wrong clock", id);
      await cluster.reach(() => this.#faults.heal());
    }
  }
}
