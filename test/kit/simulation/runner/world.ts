import { SeededRandom } from "@stratalog/base";
import { MemoryObjectStore } from "@stratalog/object-store";
import { FlakyObjectStore } from "@stratalog/object-store/testing";
import { Dice, type HistoryEvent, type SimKernel, SimNode } from "@stratalog/simulator";
import { InspectedCluster } from "../inspected-cluster.ts";
import { Coverage } from "./coverage.ts";

/** A message of the protocol, seen on its way. Faults and late deliveries are aimed at these. */
export interface Step {
  readonly name: string;
  /** The brokers at its ends. */
  readonly brokers: readonly number[];
  /** The client at its other end, by the name that all its instances share. */
  readonly client?: string;
}

export interface Place {
  readonly topic: string;
  readonly partition: number;
}

/** A topic that the runner creates. */
export interface TopicPlan {
  readonly name: string;
  readonly partitionCount: number;
  readonly config?: Readonly<Record<string, string>>;
  /** What a fault may delete on an operator's behalf. */
  readonly deletable?: "records" | "topic" | undefined;
}

/** The last two use one balanced address. The advertised ones are dead, or another cluster's. */
export const WAYS_TO_CONNECT = [
  "directly",
  "through a balancer",
  "beside another cluster",
] as const;

/** The cluster of one run. */
export interface WorldPlan {
  /** Default: 3. */
  readonly founders?: number;
  /** Whether one more broker joins, to which replicas can move. */
  readonly hasSpare?: boolean;
  /** The size of each broker's disk. Default: no limit. */
  readonly diskBytes?: number;
  readonly settings?: readonly string[];
  readonly topics?: readonly TopicPlan[];
  /** How the SDK reaches the brokers. Default: directly, and without its router. */
  readonly connects?: (typeof WAYS_TO_CONNECT)[number];
  /** One of so many calls is held back or loses its answer. Default: none. */
  readonly lateOdds?: number | undefined;
  /** What must happen in a long series of runs. */
  readonly covered?: readonly string[];
}

/**
 * In the `outage`, which not every run has, one broker stays unavailable. The run of a `year` has
 * only that phase.
 */
export type Phase = "set-up" | "faults" | "healing" | "outage" | "ending" | "year";

/** Free bytes below which a broker refuses producers. */
export const RESERVE_BYTES = 20_000;
export const ARCHIVE_SETTING = "remote.storage.url=file:///archive";
export const ARCHIVED = { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" };
/** Segments of the usual simulated size are too small to be compressed. */
export const COMPRESSED = { "segment.bytes": "16384", "segment.compression.delay.ms": "0" };
/** Keeps an event store of two partitions readable while the operator deletes its records. */
export const ACCEPTS_EVERY_LOSS = { "accepted.start.offsets": "0:1000000000,1:1000000000" };
export const COMPACTED = {
  "cleanup.policy": "compact",
  "max.compaction.lag.ms": "100",
  "delete.retention.ms": "0",
};

/** Everything that takes seconds in production takes less, since idle time costs as much as work. */
const SETTINGS = [
  "raft.election.ms=450",
  "repair.after.ms=900000",
  "auto.replica.rebalance.enable=false",
  "auto.leader.rebalance.enable=false",
  "log.cleaner.backoff.ms=300",
  "log.cleaner.dedupe.buffer.size=4096",
  "group.reconnect.ms=1000",
  "group.heartbeat.interval.ms=500",
  `disk.reserve.bytes=${RESERVE_BYTES}`,
];
export const STORE_TIMES = { slowMs: 700, deadlineMs: 2_000, lateMs: 2_000, lateListingMs: 2_000 };
/** The steps that only a broker's log shows, by a part of their line. */
const LOGGED_STEPS = Object.entries({
  "compacted a log": "round of compaction",
  "copied a replica's segments": "copy adopted",
  "a file of the key index is damaged": "index made again",
  "replaced by an intact copy": "repaired range",
});

/** What the actors of one run share. */
export class World {
  readonly plan: WorldPlan;
  readonly cluster: InspectedCluster;
  readonly kernel: SimKernel;
  readonly dice: Dice;
  readonly coverage: Coverage;
  /** The archive's objects, which the brokers reach through `store`. */
  readonly bucket = new MemoryObjectStore();
  readonly store: FlakyObjectStore;
  readonly history: HistoryEvent[] = [];
  /** The topics that exist, with their numbers of partitions. */
  readonly topics: Map<string, number>;
  /** An operator's calls to delete the records below an offset, and when each has succeeded. */
  readonly deletions: (Place & { readonly offset: number; doneMs?: number })[] = [];
  phase: Phase = "set-up";
  /** False once most brokers have had a wrong clock, which writers follow until they ask again. */
  hasTrueTimestamps = true;
  readonly #listeners: ((step: Step) => void)[] = [];
  #serial = 0;

  constructor(seed: number, plan: WorldPlan = {}) {
    const { founders = 3, hasSpare = false, settings = [], topics = [], covered = [] } = plan;
    this.plan = plan;
    this.dice = new Dice(new SeededRandom(seed).fork("actors"));
    this.coverage = new Coverage(covered);
    this.topics = new Map(topics.map(({ name, partitionCount }) => [name, partitionCount]));
    const groups = `groups.topic.num.partitions=${this.dice.pick([1, 1, 2])}`;
    const size = { founders, joiners: Number(hasSpare) };
    this.cluster = new InspectedCluster({
      seed,
      ...size,
      settings: [...SETTINGS, groups, ...settings],
    });
    this.cluster.diskBytes = plan.diskBytes ?? Infinity;
    this.kernel = this.cluster.kernel;
    const storeNode = new SimNode(this.kernel, 0);
    storeNode.boot();
    const { timers } = storeNode;
    this.store = new FlakyObjectStore(this.bucket, {
      timers,
      random: storeNode.random,
      ...STORE_TIMES,
    });
    for (const machine of this.cluster.machines) {
      const { id, onLine } = machine;
      machine.store = this.store;
      machine.onDebugLine = (message) => this.#onLine(id, message);
      machine.onLine = (fields, message) => {
        onLine?.(fields, message);
        this.#onLine(id, message);
      };
    }
  }

  get nowMs(): number {
    return this.kernel.monotonicMs();
  }

  get isStormy(): boolean {
    return this.phase === "faults";
  }

  /** The partitions of one topic, or of all. */
  places(only?: string): readonly Place[] {
    return [...this.topics]
      .filter(([topic]) => topic === (only ?? topic))
      .flatMap(([topic, length]) => Array.from({ length }, (_, at) => ({ topic, partition: at })));
  }

  /** The offset below which an operator may have deleted a partition's records. */
  deletedBelow(place: Place): number {
    const own = this.deletions.filter((each) => nameOf(each) === nameOf(place));
    return Math.max(0, ...own.map(({ offset }) => offset));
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

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.kernel.schedule(delayMs, resolve));
  }

  #onLine(broker: number, message: string): void {
    const [, name] = LOGGED_STEPS.find(([text]) => message.includes(text)) ?? [];
    if (name === undefined) return;
    this.coverage.add(name);
    this.step({ name, brokers: [broker] });
  }
}

/** The name of a partition's Raft group. */
export function nameOf({ topic, partition }: Place): string {
  return `${topic}/${partition}`;
}
