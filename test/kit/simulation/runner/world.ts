import { SeededRandom } from "@stratalog/base";
import { Dice, type HistoryEvent, type SimKernel } from "@stratalog/simulator";
import { ChangingCluster } from "../changing-cluster.ts";
import { Coverage, COVERED, type Covered } from "./coverage.ts";

/** A message of the protocol, seen on its way. Faults and late deliveries are aimed at these. */
export interface Step {
  readonly name: string;
  /** The brokers at its ends. */
  readonly brokers: readonly number[];
  /** The client at its other end, by the name that all its instances share. */
  readonly client?: string;
}

/** The parts of the product that a run uses. Each has only some, which keeps it short. */
export interface Shape {
  /** Retention and an operator delete records of `events`. */
  readonly trims: boolean;
  /** `transform` copies `events` to `derived`. */
  readonly hasPipeline: boolean;
  /** A queue hands `events` out. */
  readonly hasQueue: boolean;
  /** Transactions also write to the compacted topic `table`. */
  readonly compacts: boolean;
  /** Transactions also write to `doomed`, which a fault deletes. */
  readonly deletesTopic: boolean;
  /** Replicas move to a fourth broker and back. */
  readonly moves: boolean;
  /** One of so many calls is held back or loses its answer. */
  readonly lateOdds: number;
  /** How long the faults last. */
  readonly stormMs: number;
}

/** Free bytes below which a broker refuses producers. */
export const RESERVE_BYTES = 20_000;

/** Everything that takes seconds in production takes less, since idle time costs as much as work. */
const SETTINGS = [
  "raft.election.ms=450",
  "repair.after.ms=-1",
  "auto.replica.rebalance.enable=false",
  "auto.leader.rebalance.enable=false",
  "log.cleaner.backoff.ms=300",
  "log.cleaner.dedupe.buffer.size=4096",
  "group.reconnect.ms=1000",
  "group.heartbeat.interval.ms=500",
  `disk.reserve.bytes=${RESERVE_BYTES}`,
];

/** What the actors of one run share. */
export class World {
  readonly cluster: ChangingCluster;
  readonly kernel: SimKernel;
  readonly dice: Dice;
  readonly shape: Shape;
  readonly coverage = new Coverage<Covered>(COVERED);
  readonly history: HistoryEvent[] = [];
  /** The topics that exist, with their numbers of partitions. */
  readonly topics = new Map([["events", 2]]);
  /** Whether faults happen and writers begin transactions. */
  isStormy = false;
  readonly #listeners: ((step: Step) => void)[] = [];
  #serial = 0;

  /** Another level than that of transactions draws a part of the shape in its own way. */
  constructor(seed: number, ownShape?: (dice: Dice) => Partial<Shape>) {
    const dice = new Dice(new SeededRandom(seed).fork("actors"));
    const hasPipeline = dice.oneIn(3);
    this.shape = {
      hasPipeline,
      trims: !hasPipeline && dice.oneIn(2),
      hasQueue: !hasPipeline && dice.oneIn(3),
      compacts: dice.oneIn(2),
      deletesTopic: dice.oneIn(6),
      moves: dice.oneIn(4),
      lateOdds: dice.pick([8, 20, 60]),
      stormMs: dice.pick([750, 750, 1_500, 1_500, 3_500]),
      ...ownShape?.(dice),
    };
    this.cluster = new ChangingCluster({
      seed,
      world: "closed",
      founders: 3,
      joiners: this.shape.moves ? 1 : 0,
      settings: [...SETTINGS, `groups.topic.num.partitions=${dice.pick([1, 1, 2])}`],
    });
    this.kernel = this.cluster.kernel;
    this.dice = dice;
  }

  get nowMs(): number {
    return this.kernel.monotonicMs();
  }

  /** A number above all earlier ones. */
  next(): number {
    return ++this.#serial;
  }

  record(event: HistoryEvent): void {
    this.history.push(event);
    if (event.type !== "stored") this.cluster.note(Object.values(event).join(" "));
  }

  onStep(listener: (step: Step) => void): void {
    this.#listeners.push(listener);
  }

  step(step: Step): void {
    for (const listener of this.#listeners) listener(step);
  }

  /** Runs work in the background. Its failure ends the run. */
  spawn(work: Promise<unknown>): void {
    work.catch((error: unknown) => this.kernel.fail(error));
  }
}
