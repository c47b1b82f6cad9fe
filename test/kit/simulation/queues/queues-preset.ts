import { BASE_LEVEL, BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import { type Dice, must } from "@stratalog/simulator";
import { USUAL_FAULTS, weighted } from "../faults/fault-list.ts";
import { type ClientProcess, expectedCode } from "../runner/client-process.ts";
import type { Plan, Simulation, WorkloadRun } from "../runner/simulation.ts";
import type { Step } from "../runner/world.ts";
import { JobCaller } from "./clients/job-caller.ts";
import { produceJobs } from "./clients/job-producer.ts";
import { takeOnce } from "./clients/plain-worker.ts";
import { QueueOperator } from "./clients/queue-operator.ts";
import { SdkWorker } from "./clients/sdk-worker.ts";
import { QUEUES_COVERED } from "./coverage.ts";
import { QueueEnding } from "./queue-ending.ts";
import { QueueReplicas } from "./queue-replicas.ts";
import {
  drawQueue,
  drawQueueShape,
  drawTopicConfig,
  JOBS_TOPIC,
  type QueueShape,
} from "./queue-shape.ts";
import { QueueWorld } from "./queue-world.ts";

const STEPS = ["batch", "take", "take answered", "renew", "settle", "done", "firing"];
const TICK_MS = 100;
const UPGRADE_AT_MS = 1_000;
/** Once all jobs have ended, every caller has its answer within this time. */
const LAST_ANSWER_MS = 5_000;
const DAY_MS = 86_400_000;

/** The queues of one partition keep the rules of their ledgers, and every job gets done. */
export function queuesPreset(dice: Dice): Plan {
  const [shape, hasSpare] = [drawQueueShape(dice), dice.oneIn(5)];
  return {
    hasSpare,
    topics: [{ name: JOBS_TOPIC, partitionCount: 1, config: drawTopicConfig(dice, shape) }],
    workloads: [{ open: (simulation) => new QueueWorkload(simulation, shape) }],
    faults: weighted({
      ...USUAL_FAULTS,
      "broken streams": 4,
      "long outage": 4,
      "replaced leader": 4,
      move: hasSpare && 20,
    }),
    steps: STEPS,
    stepServices: ["QueueService"],
    skewsMs: [-DAY_MS, -2_000, -1_000, 0, 0, 2_000, DAY_MS],
    lateOdds: dice.pick([20, 60]),
    stormMs: dice.pick([3_000, 4_000, 6_000]),
    covered: QUEUES_COVERED,
  };
}

class QueueWorkload implements WorkloadRun {
  readonly #simulation: Simulation;
  readonly #run: QueueWorld;
  readonly #replicas: QueueReplicas;
  readonly #producer: ClientProcess;
  readonly #operator: ClientProcess;
  readonly #callers: readonly JobCaller[];

  constructor(simulation: Simulation, shape: QueueShape) {
    const { world } = simulation;
    const run = new QueueWorld(simulation, shape);
    this.#simulation = simulation;
    this.#run = run;
    this.#replicas = new QueueReplicas(run);
    this.#producer = simulation.process("producer");
    this.#operator = simulation.process("operator");
    this.#callers = shape.names.map(
      (name) => new JobCaller(run, simulation.process("caller"), name),
    );
    for (const name of shape.names) {
      const work = (process: ClientProcess) => new SdkWorker(run, process).work(name);
      for (const number of [1, 2]) simulation.reader(`${name}${number}`, work);
    }
    world.onStep((step) => this.#strikeAtOnce(step));
    world.cluster.note(JSON.stringify(shape));
    for (const machine of world.cluster.machines) {
      // Retention and copies need sealed segments. Otherwise small files mostly cost time.
      machine.hasTinyFiles = shape.keeps !== "all" || world.plan.hasSpare === true;
      if (shape.isUpgraded) machine.featureLevels = { min: BASE_LEVEL, max: BASE_LEVEL };
      machine.node.skew.monotonicMs = world.dice.below(DAY_MS);
    }
  }

  async prepare(): Promise<void> {
    const { world, shape } = this.#run;
    const admin = this.#operator.sdk().admin();
    for (const name of shape.names.filter(() => !world.dice.oneIn(4))) {
      await world.cluster.settled(admin.createQueue(drawQueue(world.dice, shape, name)));
    }
  }

  start(): void {
    const run = this.#run;
    const { world, shape } = run;
    world.spawn(produceJobs(run, this.#producer));
    world.spawn(new QueueOperator(run, this.#operator).operate());
    if (world.dice.oneIn(3)) world.spawn(this.#workPlainly(this.#simulation.process("plain")));
    if (shape.isUpgraded) world.spawn(this.#upgrade(this.#operator));
    for (const caller of this.#callers) world.spawn(caller.askDuringFaults());
  }

  tick(): void {
    const { world, jobs, coverage } = this.#run;
    if (world.dice.oneIn(10)) this.#run.jumpClock(world.dice.pick(world.cluster.machines).id);
    if (!world.dice.oneIn(10)) return;
    for (const { definition } of jobs.queues) {
      const bounds = this.#replicas.leader?.queues.status(definition.number)?.bounds ?? [];
      for (const bound of bounds) coverage.add(`bound ${bound}`);
    }
  }

  stop(): void {
    this.#producer.kill();
    this.#operator.kill();
  }

  async check(): Promise<void> {
    const [run, callers, { ending }] = [this.#run, this.#callers, this.#simulation];
    const queues = new QueueEnding(run, this.#replicas, this.#simulation.process("judge").sdk());
    const awaitAnswers = async (): Promise<void> => {
      const isAnswered = () => callers.every(({ open }) => open.size === 0);
      await ending.reachAndAwait(queues, isAnswered, LAST_ANSWER_MS);
      const waits = callers.map(({ open }) => [...open]);
      must(isAnswered(), `every wait ends: ${JSON.stringify(waits)}`);
      run.answers.checkAcknowledged();
    };
    await awaitAnswers();
    for (const caller of callers) caller.askAboutAll();
    await awaitAnswers();
  }

  /** These faults matter only at one moment, which the drawn ones rarely hit. */
  #strikeAtOnce({ name, brokers: [broker = 0], client }: Step): void {
    const { world, shape, coverage } = this.#run;
    if (!world.isStormy) return;
    const { clients, network, faults } = this.#simulation;
    const worker = clients.find((each) => each.name === client);
    const now = (strike: () => void): void => {
      world.cluster.note(`fault at ${name} (broker ${broker}, ${client})`);
      world.kernel.schedule(0, strike, { order: "first" });
    };
    if (name === "take answered" && world.dice.oneIn(30)) {
      now(() => network.breakStreams(broker));
    } else if (name === "take answered" && world.dice.oneIn(25)) {
      world.kernel.schedule(5, () => worker?.kill());
    } else if (name === "abort" && world.dice.oneIn(3)) {
      now(() => worker?.kill());
    } else if (name === "firing" && world.dice.oneIn(5)) {
      world.kernel.schedule(world.dice.below(8), () => faults.outages.crash(broker, TICK_MS));
    } else if (name === "done" && shape.keepsResults && world.dice.oneIn(10)) {
      // The result is stored, but neither the leader nor the worker can finish its job.
      coverage.add("crash after a result was stored");
      now(() => {
        faults.outages.crash(broker, TICK_MS);
        worker?.kill();
      });
    }
  }

  async #upgrade(process: ClientProcess): Promise<void> {
    const { world, coverage } = this.#run;
    await process.sleep(UPGRADE_AT_MS);
    for (const machine of world.cluster.machines) {
      machine.featureLevels = BUILD_FEATURE_LEVELS;
      this.#simulation.faults.outages.crash(machine.id, TICK_MS);
    }
    const admin = process.sdk().admin();
    while (typeof (await admin.changeUpgrade("finish").catch(expectedCode)) === "string") {
      await process.sleep(TICK_MS);
    }
    coverage.add("upgrade finished");
  }

  async #workPlainly(process: ClientProcess): Promise<void> {
    const { world, shape } = this.#run;
    while (world.isStormy) {
      await takeOnce(process, world.dice.pick(shape.names)).catch(expectedCode);
      await process.sleep(TICK_MS);
    }
  }
}
