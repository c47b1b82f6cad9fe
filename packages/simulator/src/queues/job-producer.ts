import { BatchBuilder, compressBatch, PRIORITY_DEFAULT } from "@stratalog/record-batch";
import { ClientLink } from "./client-link.ts";
import { Dice } from "./dice.ts";
import { COLLIDING_KEYS } from "./options/colliding-keys.ts";
import type { QueueShape } from "./queue-shape.ts";
import type { QueueWorld } from "./queue-world.ts";
import { recordOfJob, type SimJob } from "./sim-job.ts";

const DAY_MS = 86_400_000;
const TIMEOUT_MS = 1000;
const RETRY_MS = 200;
const BATCH_JOBS = [1, 1, 1, 2, 3, 6];
/** Enough for urgent jobs to starve the others, if they could. */
const BACKLOG_JOBS = 24;
const PAUSES_MS = [0, 5, 200, 500, 900];
const DELAYS_MS = [-5000, 1, 30, 400, 400, 1500, 4000, DAY_MS / 2, 365 * DAY_MS];

/**
 * Adds jobs in bursts. The seed decides how many have a key, a priority or a time. A batch is sent
 * once: the ledgers learn from the log whether it was stored.
 */
export class JobProducer {
  readonly #world: QueueWorld;
  readonly #dice: Dice;
  readonly #link: ClientLink;
  readonly #keys: readonly (string | undefined)[];
  readonly #priorities: readonly number[];
  readonly #delayRate: number;
  readonly #hasQueueOptions: boolean;

  constructor(world: QueueWorld, { delayRate, hasQueueOptions }: QueueShape) {
    this.#world = world;
    const dice = new Dice(world.cluster.kernel.random.fork("producer"));
    this.#dice = dice;
    this.#link = new ClientLink(world, dice);
    const keys = dice.pick([["a"], ["a", "b", undefined], ["a", "a", "b", "c", "d", "e"]]);
    this.#keys = hasQueueOptions ? [...keys, ...COLLIDING_KEYS.flat()] : keys;
    this.#priorities = dice.pick([[PRIORITY_DEFAULT], [0, 4, 4, 9], [1, 8, 8, 9, 9, 9, 9, 9]]);
    this.#delayRate = delayRate;
    this.#hasQueueOptions = hasQueueOptions;
  }

  /** Resolves once faults have ended. */
  async run(): Promise<void> {
    const dice = this.#dice;
    let needsBacklog = dice.oneIn(3);
    while (!this.#world.isCalm) {
      const isStored = await this.#add(needsBacklog ? BACKLOG_JOBS : dice.pick(BATCH_JOBS));
      needsBacklog &&= !isStored;
      await this.#link.sleep(isStored ? dice.pick(PAUSES_MS) : RETRY_MS);
    }
  }

  async #add(jobCount: number): Promise<boolean> {
    const [{ cluster, coverage, answers }, dice] = [this.#world, this.#dice];
    const nowMs = cluster.kernel.wallMs();
    const made = Array.from({ length: jobCount }, () => this.#makeJob(nowMs));
    const builder = new BatchBuilder({});
    for (const job of made) builder.append(recordOfJob(job, nowMs));
    const plain = builder.build();
    const batch = dice.oneIn(6) ? await compressBatch(plain, "gzip") : plain;
    if (batch !== plain) coverage.add("batch compressed");
    const outcome = await this.#link.call(async ({ replica }) => {
      const { baseOffset } = await replica.produce({ batch, acks: "all", timeoutMs: TIMEOUT_MS });
      answers.onAcknowledged(baseOffset, made);
    });
    if (!outcome.ok && outcome.code === "QUEUE_FULL") coverage.add("producer refused");
    return outcome.ok;
  }

  #makeJob(nowMs: number): SimJob {
    const dice = this.#dice;
    const hasBadHeader = dice.oneIn(40);
    const hasOwnRetry = this.#hasQueueOptions && !hasBadHeader && dice.oneIn(3);
    return this.#world.jobs.make({
      key: dice.pick(this.#keys),
      priority: hasBadHeader ? PRIORITY_DEFAULT : dice.pick(this.#priorities),
      dueMs: dice.oneIn(this.#delayRate) ? nowMs + dice.pick(DELAYS_MS) : undefined,
      hasBadHeader,
      attempts: hasOwnRetry ? dice.pick([undefined, 1, 2, 4]) : undefined,
      backoffMs: hasOwnRetry ? dice.pick([undefined, 0, 600]) : undefined,
    });
  }
}
