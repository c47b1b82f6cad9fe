import type { SimKernel } from "../kernel/sim-kernel.ts";
import { PartitionCluster } from "../partition/partition-cluster.ts";
import type { PartitionMember } from "../partition/partition-process.ts";
import { FaultPlan } from "../raft/fault-plan.ts";
import { AnswerRules } from "./answer-rules.ts";
import type { Served } from "./client-link.ts";
import { Coverage } from "./coverage.ts";
import { Dice } from "./dice.ts";
import { JobLedger } from "./job-ledger.ts";
import { LeaderClocks } from "./leader-clocks.ts";
import { LockLedger } from "./lock-ledger.ts";
import type { FaultTally } from "./options/option-coverage.ts";
import { OptionRules } from "./options/option-rules.ts";
import { QueueReplicas } from "./queue-replicas.ts";
import type { QueueShape } from "./queue-shape.ts";
import type { QueueWorld } from "./queue-world.ts";
import { RequestBook } from "./request-book.ts";
import { SimSchedules } from "./schedules/sim-schedules.ts";
import { TopicHistory } from "./topic-history.ts";
import { type DeskWorld, WorkDesk } from "./work-desk.ts";

const RESERVE_BYTES = 20_000;
const TICK_MS = 100;
const MAINTAIN_TICKS = 10;
const STALE_MS = 3000;
const DAY_MS = 86_400_000;
const PAUSE_MS = 5000;
/** One in so many steps of a job is followed by a fault, within `STEP_MS`. */
const STEP_FAULT_RATE = 25;
const STEP_MS = 8;

/** The brokers of one run with their ledgers, and what a broker does around a replica's queues. */
export class QueueRun implements QueueWorld, DeskWorld {
  readonly clock: SimKernel;
  readonly cluster: PartitionCluster;
  readonly faults: FaultPlan<PartitionMember>;
  readonly coverage = new Coverage();
  readonly topic: TopicHistory;
  readonly locks: LockLedger;
  readonly jobs: JobLedger;
  readonly answers: AnswerRules;
  readonly desk = new WorkDesk(this);
  readonly replicas: QueueReplicas;
  readonly schedules: SimSchedules;
  isCalm = false;
  readonly #shape: QueueShape;
  readonly #dice: Dice;
  readonly #staleUntilMs = new Map<PartitionMember, number>();

  constructor(kernel: SimKernel, shape: QueueShape) {
    const { retention } = shape;
    this.clock = kernel;
    this.#shape = shape;
    this.#dice = new Dice(kernel.random.fork("brokers"));
    this.topic = new TopicHistory(new Dice(kernel.random.fork("topic")), shape);
    this.locks = new LockLedger(kernel);
    this.jobs = new JobLedger({
      topic: this.topic,
      locks: this.locks,
      coverage: this.coverage,
      optionRules: new OptionRules(() => this.#tallyFaults(), this.coverage),
      requests: new RequestBook(() => kernel.wallMs()),
      clocks: new LeaderClocks(),
      hasRoom: shape.limits.entriesMax === undefined,
      lookAheadMax: shape.limits.lookAheadMax ?? Infinity,
      allowsExtendedFormat: () => kernel.monotonicMs() >= shape.marksFromMs,
      hasRetention: retention.retentionMs >= 0 || retention.retentionBytes >= 0,
    });
    this.answers = new AnswerRules(this.jobs);
    this.schedules = new SimSchedules(this, new Dice(kernel.random.fork("schedules")));
    this.replicas = new QueueReplicas(shape, this.topic, this.jobs, this.schedules);
    this.cluster = new PartitionCluster(kernel, {
      nodeCount: shape.changesMembers ? 4 : 3,
      founderCount: 3,
      latencyMs: shape.latencyMs,
      reserveBytes: shape.hasFullDisks ? RESERVE_BYTES : 0,
      sizes: shape.sizes,
      fault: undefined,
      compacts: false,
      extension: this.replicas,
    });
    this.cluster.ownFaults.set("long-pause", (member) => this.#pause(member));
    // The machine is down until faults end, and may then find its log behind the leader's start.
    this.cluster.ownFaults.set("long-crash", (member) => this.#crashForLong(member));
    this.cluster.onElected = (member) => this.#wakeSchedules(member);
    this.faults = new FaultPlan(this.cluster);
  }

  start(): void {
    for (const member of this.cluster.members) {
      member.node.skew.monotonicMs = this.#dice.below(DAY_MS);
      this.cluster.boot(member);
    }
    this.#tick(0);
  }

  /** Clocks are right again, and clients and brokers hear of everything. */
  calmDown(): void {
    this.isCalm = true;
    for (const { node } of this.cluster.members) node.skew.wallMs = 0;
  }

  servedBy(member: PartitionMember): Served | undefined {
    return this.replicas.servedBy(member);
  }

  watch(task: Promise<void>): void {
    task.catch((error: unknown) => this.clock.fail(error));
  }

  onStep({ member }: Served): void {
    if (!this.#dice.oneIn(STEP_FAULT_RATE)) return;
    this.clock.schedule(this.#dice.below(STEP_MS), () => {
      if (this.isCalm) return;
      this.coverage.add("fault at a step");
      this.faults.strike(member);
    });
  }

  /** A tick rarely falls into the short time in which a new leader has not applied its log yet. */
  #wakeSchedules(member: PartitionMember): void {
    this.clock.schedule(0, () => {
      if (member.node.state === "running") this.replicas.servedBy(member)?.schedules.maintain();
    });
  }

  #tallyFaults(): FaultTally {
    return {
      "a crash": this.cluster.members.reduce((sum, { node }) => sum + node.runNumber, 0),
      "an election": this.jobs.lastTerm,
      "a replica move": this.cluster.ledger().placements.settledCount,
      "a clock jump": this.coverage.counts.get("clock jumped") ?? 0,
    };
  }

  #crashForLong(member: PartitionMember): void {
    if (this.cluster.members.every(({ node }) => node.state !== "down")) this.cluster.crash(member);
  }

  #pause({ node }: PartitionMember): void {
    node.pause();
    this.clock.schedule(PAUSE_MS, () => node.resume());
  }

  #tick(count: number): void {
    for (const member of this.cluster.members) {
      if (!this.isCalm) this.#disturb(member);
      if (member.node.state !== "running") continue;
      this.#inform(member);
      if ((count + member.id) % MAINTAIN_TICKS === 0) this.#maintain(member);
    }
    this.clock.schedule(TICK_MS, () => this.#tick(count + 1));
  }

  #disturb(member: PartitionMember): void {
    const dice = this.#dice;
    if (dice.oneIn(60)) {
      this.#staleUntilMs.set(member, this.clock.monotonicMs() + dice.below(STALE_MS));
    }
    if (this.#shape.hasClockJumps && dice.oneIn(30)) this.jumpClock(member);
  }

  /** Does nothing in a run whose clocks are right. */
  jumpClock(member: PartitionMember): void {
    if (!this.#shape.hasClockJumps || this.isCalm) return;
    member.node.skew.wallMs = this.#dice.pick([-DAY_MS, -2000, 0, 0, 2000, DAY_MS]);
    this.jobs.clocks.isSkewed = true;
    this.coverage.add("clock jumped");
    this.clock.note(`clock ${member.id} ${member.node.skew.wallMs}`);
  }

  #inform(member: PartitionMember): void {
    const { topic } = this;
    const served = this.replicas.servedBy(member);
    if (served === undefined || topic.viewOf(member.id) === topic.newest) return;
    if (!this.isCalm && this.clock.monotonicMs() < (this.#staleUntilMs.get(member) ?? 0)) {
      if (served.replica.isLeader) this.coverage.add("metadata late");
      return;
    }
    topic.inform(member.id);
    served.queues.update({ topic: topic.newest, retention: this.#shape.retention });
    served.schedules.update(topic.schedulesAt(member.id));
  }

  #maintain(member: PartitionMember): void {
    const served = this.replicas.servedBy(member);
    if (served === undefined) return;
    const { replica, queues } = served;
    replica.maintain();
    if (member.process?.store.takesRecords() === false) this.coverage.add("disk full");
    for (const { number } of this.topic.newest.queues) {
      for (const bound of queues.status(number)?.bounds ?? []) this.coverage.add(`bound ${bound}`);
    }
    // Brokers tell each other of log starts, ahead of the command.
    const leader = this.cluster.leader?.process?.replica;
    if (leader !== undefined && leader !== replica) replica.forgetBelow(leader.logStartOffset);
  }
}
