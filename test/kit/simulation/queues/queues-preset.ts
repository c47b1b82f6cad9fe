import { BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import { must, SimulationFailure } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import type { SimulatedMachine } from "../simulated-machine.ts";
import { ClientNetwork } from "../runner/client-network.ts";
import { ClientProcess, expectedCode } from "../runner/client-process.ts";
import { ClientSlot } from "../runner/client-slot.ts";
import { Ending } from "../runner/ending.ts";
import { Faults } from "../faults/faults.ts";
import type { TransactionRunReport } from "../transactions/transactions-preset.ts";
import type { Step } from "../runner/world.ts";
import { JobCaller } from "./clients/job-caller.ts";
import { produceJobs } from "./clients/job-producer.ts";
import { takeOnce } from "./clients/plain-worker.ts";
import { QueueOperator } from "./clients/queue-operator.ts";
import { SdkWorker } from "./clients/sdk-worker.ts";
import { QueueEnding } from "./queue-ending.ts";
import { QueueReplicas } from "./queue-replicas.ts";
import { drawQueue, drawTopicConfig, JOBS_TOPIC } from "./queue-shape.ts";
import { QueueWorld } from "./queue-world.ts";

const STEPS = ["batch", "take", "take answered", "renew", "settle", "done", "firing"];
const TICK_MS = 100;
const UPGRADE_AT_MS = 1_000;
/** Once all jobs have ended, every caller has its answer within this time. */
const LAST_ANSWER_MS = 5_000;
const LONG_OUTAGE_MS_MAX = 6_000;
/** Several times as many as the longest run has. */
const EVENTS_MAX = 300_000;

/**
 * Whole brokers and the SDK run the queues of one partition through faults, all drawn from one
 * seed. Then the faults end, and every job must be done. Throws `SimulationFailure`.
 */
export async function runQueues(seed: number): Promise<TransactionRunReport> {
  const run = new QueueWorld(seed);
  const { world, coverage } = run;
  using cluster = world.cluster;
  try {
    await new QueueStorm(run).play();
  } catch (error) {
    throw new SimulationFailure(seed, cluster.lines, error);
  }
  const ofFaults = [...world.coverage.counts].filter(([, count]) => count > 0);
  const covered = new Map([...coverage.counts, ...ofFaults]);
  return { eventCount: world.kernel.eventCount, simulatedMs: world.nowMs, covered };
}

class QueueStorm {
  readonly #run: QueueWorld;
  readonly #replicas: QueueReplicas;
  readonly #network: ClientNetwork;
  /** The faults strike these clients, and no others. */
  readonly #workers: readonly ClientSlot[];
  readonly #faults: Faults;

  constructor(run: QueueWorld) {
    const { world, shape } = run;
    this.#run = run;
    this.#replicas = new QueueReplicas(run);
    this.#network = new ClientNetwork(world, ["QueueService"]);
    this.#workers = shape.names.flatMap((name) => [this.#worker(name, 1), this.#worker(name, 2)]);
    this.#faults = new Faults(world, this.#network, this.#workers, {
      steps: STEPS,
      strikes: {
        "broken streams": ({ id }) => this.#network.breakStreams(id),
        // The broker may then find its log behind the leader's start.
        "long outage": ({ id }) => {
          const isWhole = world.cluster.serving.length === world.cluster.machines.length;
          if (isWhole) this.#faults.crash(id, LONG_OUTAGE_MS_MAX);
        },
        "replaced leader": (machine) => this.#replaceUnnoticed(machine),
      },
    });
    world.onStep((step) => this.#strikeAtOnce(step));
    world.kernel.onEvent = () => must(world.kernel.eventCount < EVENTS_MAX, "something spins");
  }

  async play(): Promise<void> {
    const run = this.#run;
    const { world, shape } = run;
    const { cluster, dice } = world;
    await this.#startBrokers();
    const log = this.#process("judge").sdk();
    for (const name of shape.names.filter(() => !dice.oneIn(4))) {
      await cluster.settled(log.admin().createQueue(drawQueue(dice, shape, name)));
    }
    world.isStormy = true;
    for (const worker of this.#workers) worker.start();
    const producer = this.#process("producer");
    const operator = this.#process("operator");
    world.spawn(produceJobs(run, producer));
    world.spawn(new QueueOperator(run, operator).operate());
    if (dice.oneIn(3)) world.spawn(this.#workPlainly(this.#process("plain")));
    if (shape.firstLevel !== undefined) world.spawn(this.#upgrade(operator));
    const callers = shape.names.map((name) => new JobCaller(run, this.#process("caller"), name));
    for (const caller of callers) world.spawn(caller.askDuringFaults());
    this.#faults.aim();
    for (let passedMs = 0; passedMs < world.shape.stormMs; passedMs += TICK_MS) await this.#tick();
    world.isStormy = false;
    cluster.note("the faults end");
    for (const process of [producer, operator]) process.kill();
    for (const { node } of cluster.machines) node.skew.wallMs = 0;
    this.#faults.cure();
    this.#network.late.releaseAll();
    const ending = new Ending(world, () => this.#faults.checkBrokers());
    const queues = new QueueEnding(run, this.#replicas, log);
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
    // A violation in the last event has only been scheduled so far.
    await cluster.pass(1);
  }

  /** These faults matter only at one moment, which the drawn ones rarely hit. */
  #strikeAtOnce({ name, brokers: [broker = 0], client }: Step): void {
    const { world, shape, coverage } = this.#run;
    if (!world.isStormy) return;
    const worker = this.#workers.find((each) => each.name === client);
    const now = (strike: () => void): void => {
      world.cluster.note(`fault at ${name} (broker ${broker}, ${client})`);
      world.kernel.schedule(0, strike, { order: "first" });
    };
    if (name === "take answered" && world.dice.oneIn(30)) {
      now(() => this.#network.breakStreams(broker));
    } else if (name === "take answered" && world.dice.oneIn(25)) {
      world.kernel.schedule(5, () => worker?.kill());
    } else if (name === "abort" && world.dice.oneIn(3)) {
      now(() => worker?.kill());
    } else if (name === "firing" && world.dice.oneIn(5)) {
      world.kernel.schedule(world.dice.below(8), () => this.#faults.crash(broker, TICK_MS));
    } else if (name === "done" && shape.keepsResults && world.dice.oneIn(10)) {
      // The result is stored, but neither the leader nor the worker can finish its job.
      coverage.add("crash after a result was stored");
      now(() => {
        this.#faults.crash(broker, TICK_MS);
        worker?.kill();
      });
    }
  }

  async #startBrokers(): Promise<void> {
    const { world, shape, coverage } = this.#run;
    const { cluster, dice } = world;
    cluster.note(JSON.stringify(shape));
    for (const machine of cluster.machines) {
      const { onLine } = machine;
      // Retention and copies need sealed segments. Otherwise small files mostly cost time.
      machine.hasTinyFiles = shape.keeps !== "all" || world.shape.moves;
      if (shape.firstLevel !== undefined) machine.featureLevels = { min: 1, max: shape.firstLevel };
      machine.node.skew.monotonicMs = dice.below(86_400_000);
      machine.onLine = (fields, message) => {
        onLine?.(fields, message);
        if (message === "copied a replica's segments") coverage.add("copy adopted");
      };
    }
    await cluster.start(...cluster.machines.map(({ id }) => id));
    const config = drawTopicConfig(dice, shape);
    const topic = { name: JOBS_TOPIC, partitionCount: 1, config, isDryRun: false };
    await cluster.settled(cluster.services.topics.create(topic, CALL));
  }

  async #tick(): Promise<void> {
    const { world, jobs, coverage } = this.#run;
    await world.cluster.pass(TICK_MS);
    this.#faults.checkBrokers();
    if (world.dice.oneIn(10)) this.#run.jumpClock(world.dice.pick(world.cluster.machines).id);
    if (!world.dice.oneIn(10)) return;
    for (const { definition } of jobs.queues) {
      const bounds = this.#replicas.leader?.queues.status(definition.number)?.bounds ?? [];
      for (const bound of bounds) coverage.add(`bound ${bound}`);
    }
  }

  /** The broker sleeps through an election, and then hears its clients before the other brokers. */
  #replaceUnnoticed({ id, node }: SimulatedMachine): void {
    const { kernel, cluster } = this.#run.world;
    for (const other of cluster.machines) if (other.id !== id) cluster.network.cut(other.id, id);
    node.pause();
    kernel.schedule(950, () => node.resume());
    kernel.schedule(1_050, () => cluster.network.heal());
  }

  async #upgrade(process: ClientProcess): Promise<void> {
    const { world, coverage } = this.#run;
    await process.sleep(UPGRADE_AT_MS);
    for (const machine of world.cluster.machines) {
      machine.featureLevels = BUILD_FEATURE_LEVELS;
      this.#faults.crash(machine.id, TICK_MS);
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

  #worker(queue: string, number: number): ClientSlot {
    const work = (process: ClientProcess) => new SdkWorker(this.#run, process).work(queue);
    const slot = new ClientSlot(this.#run.world, this.#network, `${queue}${number}`, work);
    slot.isWanted = () => true;
    return slot;
  }

  #process(name: string): ClientProcess {
    return new ClientProcess(this.#run.world, this.#network, name);
  }
}
