import type { Faults } from "../faults/faults.ts";
import type { Simulation } from "../runner/simulation.ts";
import type { World } from "../runner/world.ts";
import type { FaultTally, QueueCoverage } from "./coverage.ts";
import type { QueueShape } from "./queue-shape.ts";
import { AnswerRules } from "./rules/answer-rules.ts";
import { FiringLedger } from "./rules/firing-ledger.ts";
import { JobLedger } from "./rules/job-ledger.ts";
import { LeaderClocks } from "./rules/leader-clocks.ts";
import { LockLedger } from "./rules/lock-ledger.ts";
import { OptionRules } from "./rules/option-rules.ts";
import { OutcomeLedger } from "./rules/outcome-ledger.ts";
import { RequestBook } from "./rules/request-book.ts";
import { TopicHistory } from "./rules/topic-history.ts";

/** The cluster of one run, and the ledgers that judge its queues. */
export class QueueWorld {
  readonly world: World;
  readonly shape: QueueShape;
  readonly coverage: QueueCoverage;
  readonly topic = new TopicHistory();
  readonly clocks = new LeaderClocks();
  readonly firings: FiringLedger = new FiringLedger(this);
  readonly locks: LockLedger;
  readonly outcomes: OutcomeLedger;
  readonly jobs: JobLedger;
  readonly answers: AnswerRules;
  moveCount = 0;
  readonly #faults: Faults;
  #skewMsMax = 0;
  #hasFailed = false;

  constructor({ world, faults }: Simulation, shape: QueueShape) {
    this.world = world;
    this.shape = shape;
    this.coverage = world.coverage;
    this.#faults = faults;
    const { kernel } = world;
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
    const { cluster, isStormy } = this.world;
    if (!this.shape.hasClockJumps || !isStormy) return;
    this.#faults.strike("clock jump", broker);
    this.#skewMsMax = Math.max(this.#skewMsMax, cluster.machine(broker).node.skew.wallMs);
    this.clocks.isSkewed = true;
    this.coverage.add("clock jumped");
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
