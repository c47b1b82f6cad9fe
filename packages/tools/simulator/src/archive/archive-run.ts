import { CodedError, encodeUtf8 } from "@stratalog/base";
import { MemoryObjectStore } from "@stratalog/object-store";
import type { SimKernel } from "../kernel/sim-kernel.ts";
import { PartitionCluster } from "../partition/partition-cluster.ts";
import type { PartitionMember } from "../partition/partition-process.ts";
import { Dice } from "../kernel/dice.ts";
import { FaultPlan } from "../raft/fault-plan.ts";
import { ArchiveReplicas, type Served } from "./archive-replicas.ts";
import type { ArchiveShape } from "./archive-shape.ts";
import type { ArchiveWorld } from "./archive-world.ts";
import { ArchivedTopic } from "./archived-topic.ts";
import { BucketRules } from "./bucket-rules.ts";
import { Coverage } from "./coverage.ts";
import { RecordHistory } from "./record-history.ts";
import { RestoreRules } from "./restore-rules.ts";
import { SimStore } from "./sim-store.ts";

const RESERVE_BYTES = 20_000;
/** Stands for a broker's second, so that a short run has many steps of the archive. */
const TICK_MS = 200;
const STALE_MS = 2_000;

/** A call's result, or why there is none. */
export type Outcome<T> = { readonly value: T } | { readonly code: string };

/** The brokers of one run with their store, and what a broker does around a replica's archive. */
export class ArchiveRun implements ArchiveWorld {
  readonly kernel: SimKernel;
  readonly shape: ArchiveShape;
  readonly coverage = new Coverage();
  readonly history = new RecordHistory(this.coverage);
  readonly bucketRules = new BucketRules(this);
  readonly restoreRules = new RestoreRules(this);
  readonly replicas = new ArchiveReplicas(this);
  readonly topic: ArchivedTopic;
  readonly store: SimStore;
  readonly cluster: PartitionCluster;
  readonly faults: FaultPlan<PartitionMember>;
  isCalm = false;
  readonly #dice: Dice;
  readonly #staleUntilMs = new Map<PartitionMember, number>();
  #restoredChanges = 0;

  constructor(kernel: SimKernel, shape: ArchiveShape) {
    this.kernel = kernel;
    this.shape = shape;
    this.#dice = new Dice(kernel.random.fork("brokers"));
    this.topic = new ArchivedTopic(shape);
    this.store = new SimStore(kernel, shape.storeFaultChance);
    this.store.truth.watcher = this.bucketRules;
    this.cluster = new PartitionCluster(kernel, {
      nodeCount: shape.changesMembers ? 4 : 3,
      founderCount: 3,
      latencyMs: shape.latencyMs,
      reserveBytes: shape.hasFullDisks ? RESERVE_BYTES : 0,
      fault: undefined,
      compacts: shape.kind === "compacted",
      extension: this.replicas,
    });
    // The machine is down until faults end, and may then find its log behind the leader's.
    this.cluster.ownFaults.set("long-crash", (member) => {
      if (this.cluster.members.every(({ node }) => node.state !== "down")) {
        this.cluster.crash(member);
      }
    });
    this.faults = new FaultPlan(this.cluster);
  }

  /** The replicas of the machines that run. */
  get served(): readonly Served[] {
    const running = this.cluster.members.filter(({ node }) => node.state === "running");
    return running.flatMap((member) => this.replicas.servedBy(member) ?? []);
  }

  start(): void {
    this.boot();
    this.#tick();
  }

  /** Starts all brokers under the topic's cluster id. */
  boot(): void {
    const { clusterId } = this.topic;
    this.store.truth.objects.set(`${clusterId}/id`, encodeUtf8(clusterId));
    for (const member of this.cluster.members) this.cluster.boot(member);
  }

  /** Brokers hear of everything, and start again if they had lost the store. */
  calmDown(): void {
    this.isCalm = true;
    this.topic.change({ isPaused: false });
    for (const member of this.cluster.members) {
      const { store } = this.replicas.servedBy(member) ?? {};
      if (store !== undefined && store.target !== this.store.flaky) this.cluster.crash(member);
    }
  }

  /** For every step. */
  check(): void {
    this.bucketRules.check();
    if (this.#restoredChanges === this.bucketRules.changeCount) return;
    this.#restoredChanges = this.bucketRules.changeCount;
    this.kernel.schedule(0, () => this.watch(this.restoreRules.check()), { order: "first" });
  }

  watch(task: Promise<void>): void {
    task.catch((error: unknown) => this.kernel.fail(error));
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.kernel.schedule(delayMs, resolve);
    });
  }

  /** Calls a replica that believes it leads. An error without a code ends the run. */
  call<T>(timeoutMs: number, work: (leader: Served) => Promise<T>): Promise<Outcome<T>> {
    const leaders = this.served.filter(({ replica }) => replica.isLeader);
    if (leaders.length === 0) return Promise.resolve({ code: "LEADER_NOT_AVAILABLE" });
    const leader = this.#dice.pick(leaders);
    return new Promise((resolve, reject: (error: unknown) => void) => {
      this.kernel.schedule(timeoutMs, () => resolve({ code: "REQUEST_TIMED_OUT" }));
      work(leader).then(
        (value) => resolve({ value }),
        (error: unknown) => {
          if (CodedError.is(error)) resolve({ code: error.code });
          else if (this.replicas.servedBy(leader.member) === leader) reject(error);
        },
      );
    });
  }

  #tick(): void {
    for (const served of this.served) {
      if (!this.isCalm) this.#disturb(served);
      this.#inform(served);
      this.#maintain(served);
    }
    this.kernel.schedule(TICK_MS, () => this.#tick());
  }

  #disturb({ member, store }: Served): void {
    const dice = this.#dice;
    if (dice.oneIn(20)) {
      this.#staleUntilMs.set(member, this.kernel.monotonicMs() + dice.below(STALE_MS));
    }
    if (!this.shape.losesMounts || !dice.oneIn(40)) return;
    this.kernel.note(`mount lost ${member.id}`);
    this.coverage.add("mount lost");
    store.target = new MemoryObjectStore();
  }

  #inform({ member, part, replica }: Served): void {
    const { topic } = this;
    const isStale = this.kernel.monotonicMs() < (this.#staleUntilMs.get(member) ?? 0);
    if (this.isCalm || !isStale) topic.inform(member.id);
    const view = topic.viewOf(member.id);
    if (view !== topic.newest && replica.isLeader) this.coverage.add("metadata late");
    part.update(topic.settingsOf(member.id));
  }

  #maintain(served: Served): void {
    const { member, replica, bucket, log } = served;
    const before = log.logStartOffset;
    bucket.maintain();
    replica.maintain();
    const isFull = member.process?.store.takesRecords() === false;
    if (isFull) this.coverage.add("disk full");
    // A leader tells a broker with a full disk what it may drop.
    const leader = this.cluster.leader?.process?.replica;
    if (leader !== undefined && leader !== replica && (isFull || this.#dice.oneIn(30))) {
      replica.forgetBelow(leader.droppableOffset());
    }
    if (log.logStartOffset > Math.max(before, this.history.startOffset)) {
      this.kernel.note(`evicted ${member.id} below ${log.logStartOffset}`);
      this.coverage.add("eviction");
    }
    this.replicas.checkDisk(served);
    this.replicas.checkAborted(served);
  }
}
