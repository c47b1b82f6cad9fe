import type { ServiceName } from "@stratalog/protocol";
import { type FaultPlan, Faults } from "../faults/faults.ts";
import { ClientNetwork } from "./client-network.ts";
import { ClientProcess, endAfter } from "./client-process.ts";
import { ClientSlot } from "./client-slot.ts";
import { Ending } from "./ending.ts";
import { type TopicPlan, World, type WorldPlan } from "./world.ts";

/** A kind of application, together with its rules. */
export interface Workload<Topic extends TopicPlan = TopicPlan> {
  /** Default: every topic. A workload without any topic is left out of the run. */
  canUse?(topic: Topic): boolean;
  /** Declares its clients. No broker runs yet, so it may also change their limits. */
  open(simulation: Simulation, topics: readonly Topic[]): WorkloadRun;
}

/** A workload in one run. The runner calls its methods in this order. */
export interface WorkloadRun {
  /** Checks the rules that hold after every event. */
  watch?(): void;
  /** The brokers run, and the topics exist. */
  prepare?(): Promise<void>;
  /** The faults begin, and the declared clients have started. */
  start?(): void;
  /** Called again and again during the faults. */
  tick?(): Promise<void> | void;
  /** The faults end. */
  stop?(): void;
  /** What its clients have yet to do. A majority of the brokers must be enough for that. */
  behind?(): readonly string[];
  /** The cluster has healed, and the writers have ended. Throws if a rule is broken. */
  check?(): Promise<void> | void;
}

/** Everything that a preset draws for one run. */
export interface Plan<Topic extends TopicPlan = TopicPlan> extends WorldPlan, FaultPlan {
  readonly topics: readonly Topic[];
  readonly workloads: readonly Workload<Topic>[];
  /** How long the clients write before the faults. Those records then age, and some go bad. */
  readonly historyMs?: number;
  /** How long the faults last. */
  readonly stormMs: number;
  /** The services whose calls are steps, and may arrive late or lose their answers. */
  readonly stepServices?: readonly ServiceName[];
  /** Whether the clients must make progress while one broker stays unavailable. */
  readonly hasOutage?: boolean;
}

type Program = (process: ClientProcess) => Promise<void>;

/** What the runner gives to a workload. */
export class Simulation {
  readonly world: World;
  readonly network: ClientNetwork;
  readonly faults: Faults;
  readonly ending: Ending;
  readonly clients: ClientSlot[] = [];

  constructor(seed: number, plan: Plan) {
    this.world = new World(seed, plan);
    this.network = new ClientNetwork(this.world, plan.stepServices);
    this.faults = new Faults(this.world, this.network, this.clients, plan);
    this.ending = new Ending(this.world, () => this.faults.outages.checkBrokers());
  }

  /** Declares a client that faults strike. It must end by itself in the phase `ending`. */
  writer(name: string, program: Program): ClientSlot {
    const slot = new ClientSlot(this.world, this.network, name, program);
    this.clients.push(slot);
    return slot;
  }

  /** Declares a client that faults strike, and that is restarted until the end of the run. */
  reader(name: string, program: Program): ClientSlot {
    const slot = this.writer(name, (process) =>
      program(process).catch((error: unknown) => endAfter(process, error)),
    );
    slot.isLasting = true;
    return slot;
  }

  /** Starts a client that no fault strikes. */
  process(name: string): ClientProcess {
    return new ClientProcess(this.world, this.network, name);
  }
}
