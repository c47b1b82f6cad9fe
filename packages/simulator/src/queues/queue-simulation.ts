import { SimKernel } from "../kernel/sim-kernel.ts";
import { MemberChanges } from "../members/member-changes.ts";
import { StoragePressure } from "../partition/storage-pressure.ts";
import { SimulationFailure } from "../raft/simulation-failure.ts";
import { must } from "../raft/violation.ts";
import { Dice } from "./dice.ts";
import { JobProducer } from "./job-producer.ts";
import { withQueueOptions } from "./options/option-shape.ts";
import { QueueEnding } from "./queue-ending.ts";
import { QueueRun } from "./queue-run.ts";
import { drawQueueShape } from "./queue-shape.ts";
import { SimOperator } from "./sim-operator.ts";
import { SimWorker } from "./sim-worker.ts";

export interface QueueSimulationReport {
  readonly seed: number;
  readonly eventCount: number;
  readonly simulatedMs: number;
  /** How often each thing happened, with a zero for what did not. */
  readonly covered: ReadonlyMap<string, number>;
  readonly faults: readonly string[];
  /** Equal for equal histories. */
  readonly digest: string;
}

/** The ending has its own, shorter limit, and says what it waits for. */
const ENDING_MS = 60_000;
/** Several times as many as the longest run has. */
const EVENTS_MAX = 100_000;

/**
 * Producers, workers and an operator at the queues of one partition, under faults from one seed.
 * Then the faults end, and every job must be done. Throws {@link SimulationFailure}.
 */
export async function runQueueSimulation(seed: number): Promise<QueueSimulationReport> {
  const kernel = new SimKernel(seed, "closed");
  try {
    return await simulate(kernel);
  } catch (error) {
    throw new SimulationFailure(seed, kernel.trace.tail(), error);
  }
}

async function simulate(kernel: SimKernel): Promise<QueueSimulationReport> {
  const dice = new Dice(kernel.random.fork("shape"));
  const shape = withQueueOptions(drawQueueShape(dice), dice);
  kernel.note(JSON.stringify(shape));
  const run = new QueueRun(kernel, shape);
  const { cluster, faults, coverage } = run;
  const changes = shape.changesMembers ? [new MemberChanges(cluster, faults)] : [];
  const pressure = shape.hasFullDisks ? [new StoragePressure(cluster, true)] : [];
  const trouble = [faults, ...changes, ...pressure];
  kernel.onEvent = () => must(kernel.eventCount < EVENTS_MAX, "no work repeats without a pause");
  run.start();
  for (const part of trouble) part.start();
  const operating = new SimOperator(run, shape).run();
  run.watch(new JobProducer(run, shape).run());
  if (shape.hasSchedules) run.watch(run.schedules.run());
  for (const name of shape.names) {
    for (let number = 1; number <= shape.workerCount; number++) {
      run.watch(new SimWorker(run, name, number).run());
    }
  }
  await kernel.run(shape.faultsMs);
  run.calmDown();
  for (const part of trouble) part.stop();
  let isOver = false;
  const end = async (): Promise<void> => {
    await operating;
    await new QueueEnding(run).check();
    isOver = true;
  };
  run.watch(end());
  must(await kernel.run(ENDING_MS, () => isOver), "progress without faults: a call is answered");
  cluster.checkLogs();
  for (const [event, count] of cluster.eventCounts) coverage.add(event, count);
  for (const [kind, count] of faults.counts) coverage.add(`fault ${kind}`, count);
  return {
    seed: kernel.seed,
    eventCount: kernel.eventCount,
    simulatedMs: kernel.monotonicMs(),
    covered: coverage.counts,
    faults: faults.kinds,
    digest: kernel.trace.digest,
  };
}
