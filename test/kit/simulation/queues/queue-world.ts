import { LEVEL } from "@stratalog/metadata";
import { Coverage } from "../runner/coverage.ts";
import { World } from "../runner/world.ts";
import { type FaultTally, type QueueCoverage, QUEUES_COVERED } from "./coverage.ts";
import { drawQueueShape, JOBS_TOPIC, type QueueShape } from "./queue-shape.ts";
import { AnswerRules } from "./rules/answer-rules.ts";
import { FiringLedger } from "./rules/firing-ledger.ts";
import { JobLedger } from "./rules/job-ledger.ts";
import { LeaderClocks } from "./rules/leader-clocks.ts";
import { LockLedger } from "./rules/lock-ledger.ts";
import { OptionRules } from "./rules/option-rules.ts";
import { OutcomeLedger } from "./rules/outcome-ledger.ts";
import { RequestBook } from "./rules/request-book.ts";
import { TopicHistory } from "./rules/topic-history.ts";

const DAY_MS = 86_400_000;

/** The cluster of one run, and the ledgers that judge its queues. */
export class QueueWorld {
  readonly world: World;
  readonly shape: QueueShape;
  readonly coverage: QueueCoverage = new Coverage(QUEUES_COVERED);
  readonly topic = new TopicHistory();
  readonly clocks = new LeaderClocks();
  readonly firings: FiringLedger = new FiringLedger(this);
  readonly locks: LockLedger;
  readonly outcomes: OutcomeLedger;
  readonly jobs: JobLedger;
  readonly answers: AnswerRules;
  /** The highest feature level that a replica has seen. */
  featureLevel = 0;
  moveCount = 0;
  #skewMsMax = 0;
  #hasFailed = false;

  constructor(seed: number) {
    this.world = new World(seed, (dice) => ({
      moves: dice.oneIn(5),
      lateOdds: dice.pick([20, 60]),
      stormMs: dice.pick([3_000, 4_000, 6_000]),
    }));
    const { kernel, dice, topics } = this.world;
    topics.set(JOBS_TOPIC, 1);
    this.shape = drawQueueShape(dice);
    const { limits, keeps } = this.shape;
    this.locks = new LockLedger(kernel);
    this.outcomes = new OutcomeLedger(kernel, this.coverage);
    this.jobs = new JobLedger({
      outcomes: this.outcomes,
      topic: this.topic,
      locks: this.locks,
      coverage: this.coverage,
      optionRules: new OptionRules(() => this.tallyFaults(), this.coverage),
      requests: new RequestBook(() => kernel.wallMs()),
      clocks: this.clocks,
      hasRoom: limits.entriesMax === undefined,
      lookAheadMax: limits.lookAheadMax ?? Infinity,
      allowsExtendedFormat: () => this.featureLevel >= LEVEL.jobMarks,
      hasRetention: keeps === "time" || keeps === "bytes",
      removesDone: keeps === "undone",
    });
    this.answers = new AnswerRules(this.jobs);
  }

  /** No broker's clock has shown a later time. */
  get latestWallMs(): number {
    return this.world.kernel.wallMs() + this.#skewMsMax;
  }

  /** Checks rules inside a call from the product, which would catch a violation and go on. */
  judge<T>(check: () => T): T | undefined {
    if (this.#hasFailed) return undefined;
    try {
      return check();
    } catch (error) {
      this.#hasFailed = true;
      this.world.kernel.fail(error);
      return undefined;
    }
  }

  /** Does nothing in a run whose clocks are right. */
  jumpClock(broker: number): void {
    const { cluster, dice, isStormy } = this.world;
    if (!this.shape.hasClockJumps || !isStormy) return;
    // Schedules follow the clocks of a majority.
    const machines = dice.oneIn(2) ? cluster.machines : [cluster.machine(broker)];
    const skewMs = dice.pick([-DAY_MS, -2000, -1000, 0, 0, 2000, DAY_MS]);
    for (const { node } of machines) node.skew.wallMs = skewMs;
    this.#skewMsMax = Math.max(this.#skewMsMax, skewMs);
    this.clocks.isSkewed = true;
    this.coverage.add("clock jumped");
    cluster.note(`the clocks of ${machines.map(({ id }) => id).join()} are off by ${skewMs} ms`);
  }

  tallyFaults(): FaultTally {
    return {
      "a crash": this.world.cluster.machines.reduce((sum, { node }) => sum + node.runNumber, 0),
      "an election": this.jobs.lastTerm,
      "a replica move": this.moveCount,
      "a clock jump": this.coverage.counts.get("clock jumped") ?? 0,
    };
  }
}
