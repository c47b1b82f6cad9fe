import { present } from "@stratalog/base";
import type { PartitionJobs } from "@stratalog/services/testing";
import { Dice, must, SimulationFailure } from "@stratalog/simulator";
import { Coverage } from "../runner/coverage.ts";
import type { TransactionRunReport } from "../transactions/transactions-preset.ts";
import { ClockCluster } from "./clock-cluster.ts";

const COVERED = [
  "jump",
  "new leader",
  "restart of all",
  "duplicate id",
  "retry",
  "expired lock",
] as const;
const [WINDOW_MS, BACKOFF_MS, LOCK_MS] = [20_000, 6_000, 5_000];
/** A leader looks at its clock once a second, and ignores a difference of up to a second. */
const SLACK_MS = 2_500;
const STEP_COUNT = 40;
const HOURS = [-9, -2, 0, 2, 9];

/** A job that is locked or backing off, and so must stay away for a time and then come back. */
interface AwayJob {
  readonly reason: "expired lock" | "retry";
  readonly sinceMs: number;
}

/**
 * Whole brokers take message ids and retry jobs while their wall clocks jump by hours, also while
 * they are down. Throws `SimulationFailure` when a window, a backoff or a lock has the wrong length.
 */
export async function runClocks(seed: number): Promise<TransactionRunReport> {
  using cluster = new ClockCluster(seed, seed % 4 === 0 ? 1 : 3);
  const run = new ClockRun(cluster);
  try {
    await run.run();
  } catch (error) {
    throw new SimulationFailure(seed, cluster.lines, error);
  }
  const { kernel } = cluster;
  return {
    eventCount: kernel.eventCount,
    simulatedMs: kernel.monotonicMs(),
    covered: run.coverage.counts,
  };
}

class ClockRun {
  readonly coverage = new Coverage(COVERED);
  readonly #cluster: ClockCluster;
  readonly #dice: Dice;
  readonly #sent: { readonly id: string; readonly atMs: number }[] = [];
  /** By offset. */
  readonly #away = new Map<number, AwayJob>();
  /** A new leader restarts the locks, and may restart a backoff. */
  #leadership = { epoch: -1, sinceMs: 0 };
  /** A clock that went forward while all brokers were down looks like downtime, which ends backoffs. */
  #allDownMs = -Infinity;

  constructor(cluster: ClockCluster) {
    this.#cluster = cluster;
    this.#dice = new Dice(cluster.random.fork("clocks"));
  }

  async run(): Promise<void> {
    const cluster = this.#cluster;
    const queue = {
      lockMs: LOCK_MS,
      backoffMs: BACKOFF_MS,
      backoffMaxMs: BACKOFF_MS,
      attempts: 100,
    };
    await cluster.open({ "message.id.window.ms": String(WINDOW_MS) }, queue);
    for (let step = 0; step < STEP_COUNT; step++) {
      await this.#sendIds();
      await this.#work(`worker-${step}`);
      await this.#disturb();
      await cluster.pass(1_000);
    }
    cluster.setClocks(0);
    await cluster.pass(WINDOW_MS + 35_000);
    await this.#work("last worker");
    const { id } = present(this.#sent.at(-1), "an id");
    must(await cluster.send(id), `a window ends once the clocks are right: ${id}`);
  }

  get #nowMs(): number {
    return this.#cluster.kernel.monotonicMs();
  }

  /** Sends a new id, and repeats the oldest one in the window. */
  async #sendIds(): Promise<void> {
    const fresh = { id: `id-${this.#sent.length}`, atMs: this.#nowMs };
    this.#sent.push(fresh);
    await this.#cluster.send(fresh.id);
    const { id, atMs } = this.#sent.find((each) => this.#nowMs - each.atMs < WINDOW_MS) ?? fresh;
    const isStored = await this.#cluster.send(id);
    const ageMs = this.#nowMs - atMs;
    must(
      !isStored || ageMs >= WINDOW_MS,
      `an id is stored once in its window: ${id} after ${ageMs} ms`,
    );
    if (!isStored) this.coverage.add("duplicate id");
  }

  /** Takes jobs until none is left. Any job that is overdue then has stalled. */
  async #work(worker: string): Promise<void> {
    for (;;) {
      const askedMs = this.#nowMs;
      const taken = await this.#cluster.take(worker);
      if (taken === undefined) return await this.#checkStalls(askedMs);
      await this.#handle(taken, askedMs);
    }
  }

  async #handle(taken: PartitionJobs, askedMs: number): Promise<void> {
    const cluster = this.#cluster;
    const offsets = taken.jobs.flatMap(({ offset, count }) =>
      Array.from({ length: count }, (_, at) => offset + at),
    );
    for (const offset of offsets) this.#checkReturn(offset);
    const action = this.#dice.pick(["done", "retry", "release", "hang"] as const);
    if (action !== "hang") {
      const delay = action === "release" && { delayMs: BACKOFF_MS, yields: true };
      if (!(await cluster.settle(taken, { action, ...delay })) || action === "done") return;
    }
    const reason = action === "hang" ? "expired lock" : "retry";
    for (const offset of offsets) this.#away.set(offset, { reason, sinceMs: askedMs });
  }

  #checkReturn(offset: number): void {
    const job = this.#away.get(offset);
    if (job === undefined) return;
    this.#away.delete(offset);
    this.coverage.add(job.reason);
    const awayMs = this.#nowMs - job.sinceMs;
    const name = `offset ${offset} after ${awayMs} ms`;
    const lockMs = job.reason === "expired lock" ? LOCK_MS : 0;
    must(awayMs >= lockMs, `a locked job goes to no second worker: ${name}`);
    const isWhole = awayMs >= lockMs + BACKOFF_MS - SLACK_MS;
    must(isWhole || this.#allDownMs >= job.sinceMs, `no backoff is cut short: ${name}`);
  }

  async #checkStalls(askedMs: number): Promise<void> {
    const { leaderEpoch: epoch } = await this.#cluster.leader(0);
    if (epoch !== this.#leadership.epoch) this.#leadership = { epoch, sinceMs: this.#nowMs };
    for (const [offset, { reason, sinceMs }] of this.#away) {
      const awayMs = askedMs - Math.max(sinceMs, this.#leadership.sinceMs);
      const mostMs = (reason === "expired lock" ? LOCK_MS : 0) + BACKOFF_MS + SLACK_MS;
      must(awayMs <= mostMs, `no retry stalls: offset ${offset} after ${awayMs} ms`);
    }
  }

  async #disturb(): Promise<void> {
    const [cluster, dice] = [this.#cluster, this.#dice];
    const leader = cluster.leaderId(0) ?? 1;
    if (dice.oneIn(4)) {
      this.coverage.add("jump");
      cluster.setClocks(
        dice.pick(HOURS),
        dice.pick([[leader], [dice.pick(cluster.ids)], cluster.ids]),
      );
    } else if (dice.oneIn(10)) {
      const down = dice.pick([[leader], cluster.ids]);
      const isAll = down.length === cluster.ids.length;
      this.coverage.add(isAll ? "restart of all" : "new leader");
      if (isAll) this.#allDownMs = this.#nowMs;
      for (const id of down) {
        cluster.crash(id);
        cluster.setClocks(dice.pick(HOURS), [id]);
        cluster.machine(id).node.skew.monotonicMs = dice.below(1_000_000);
      }
      await cluster.pass(dice.below(2_000));
      await cluster.start(...down);
    }
  }
}
