import { SimKernel } from "../kernel/sim-kernel.ts";
import { SimulationFailure } from "../raft/simulation-failure.ts";
import { CoreGroup } from "./core-group.ts";
import type { StorageVariant } from "./core-replica.ts";
import { CoreSettling } from "./core-settling.ts";
import { drawShape } from "./core-shape.ts";
import { CoreTrouble } from "./core-trouble.ts";
import { CoreWork } from "./core-work.ts";

export interface CoreSimulationOptions extends StorageVariant {
  readonly seed: number;
}

export interface CoreSimulationReport {
  readonly seed: number;
  readonly eventCount: number;
  readonly simulatedMs: number;
  /** Time until the group made progress after the faults ended. */
  readonly settlingMs: number;
  readonly committedCount: number;
  readonly configurationCount: number;
  readonly term: number;
  /** Equal for equal histories. */
  readonly digest: string;
}

/**
 * One group of Raft cores under faults from one seed. Then the faults end, and the group must make
 * progress. Every rule is checked after every event. Throws {@link SimulationFailure}.
 */
export function runCoreSimulation(options: CoreSimulationOptions): CoreSimulationReport {
  const kernel = new SimKernel(options.seed);
  try {
    return simulate(kernel, options);
  } catch (error) {
    throw new SimulationFailure(options.seed, kernel.trace.tail(), error);
  }
}

function simulate(kernel: SimKernel, options: CoreSimulationOptions): CoreSimulationReport {
  // `shape` has the run's random parameters. `work` makes requests, and `trouble` injects faults.
  const shape = drawShape(kernel.random.fork("shape"));
  const group = new CoreGroup(kernel, shape, options);
  const work = new CoreWork(group);
  const trouble = new CoreTrouble(group);
  kernel.note(`shape ${JSON.stringify(shape)}`);
  work.start();
  trouble.start();
  kernel.runSynchronously(shape.faultsMs);
  work.stop();
  trouble.stop();
  const settlingMs = new CoreSettling(group, work).run();
  return {
    seed: kernel.seed,
    eventCount: kernel.eventCount,
    simulatedMs: kernel.monotonicMs(),
    settlingMs,
    committedCount: group.ledger.lastIndex,
    configurationCount: group.ledger.configurationCount,
    term: Math.max(...group.replicas.map(({ raft }) => raft.term)),
    digest: kernel.trace.digest,
  };
}
