import { PartitionReplica, type PartitionReplicaOptions } from "@stratalog/partition";
import {
  type QueueOptions,
  QueuePart,
  type ScheduleOptions,
  SchedulePart,
} from "@stratalog/queues";
import type { Frame } from "@stratalog/raft-host";
import { batchTasks } from "@stratalog/record-batch";
import type { PartitionMember, ReplicaExtension } from "../partition/partition-process.ts";
import type { Served } from "./client-link.ts";
import type { JobLedger } from "./job-ledger.ts";
import type { QueueShape } from "./queue-shape.ts";
import { ReplicaStates } from "./replica-states.ts";
import type { SimSchedules } from "./schedules/sim-schedules.ts";
import type { TopicHistory } from "./topic-history.ts";

interface Opened {
  readonly replica: PartitionReplica;
  readonly queues: QueuePart;
  readonly schedules: SchedulePart;
}

/** A comparison costs as much as many events, so only some states get one. */
const COMPARE_EVERY = 40;
const INFLATE_MS_MAX = 30;

/** Opens each replica of a run with its queues, as a broker does, and checks what it applies. */
export class QueueReplicas implements ReplicaExtension {
  /** Short elections, so that a short run has several leaders. */
  readonly hostOptions = {
    electionMs: 600,
    tickMs: 75,
    limits: { committedBytesMax: 600, uncommittedBytesMax: 1500, snapshotPartBytes: 400 },
  };
  readonly states: ReplicaStates;
  readonly #shape: QueueShape;
  readonly #topic: TopicHistory;
  readonly #jobs: JobLedger;
  readonly #schedules: SimSchedules;
  readonly #opened = new WeakMap<PartitionReplica, Opened & { appliedCount: number }>();

  constructor(shape: QueueShape, topic: TopicHistory, jobs: JobLedger, schedules: SimSchedules) {
    this.#shape = shape;
    this.#topic = topic;
    this.#jobs = jobs;
    this.#schedules = schedules;
    this.states = new ReplicaStates(jobs);
  }

  async open(member: PartitionMember, options: PartitionReplicaOptions): Promise<PartitionReplica> {
    const { node } = member;
    const { limits, retention } = this.#shape;
    const random = node.random.fork("queues");
    const queueOptions: QueueOptions = {
      timers: node.timers,
      random,
      limits,
      allowsExtendedFormat: () => this.#jobs.allowsExtendedFormat(),
      inflate: async (batch) => {
        await new Promise<void>((resolve) => {
          node.schedule(random.below(INFLATE_MS_MAX), resolve);
        });
        return await batchTasks.recode(batch, Infinity);
      },
    };
    const scheduleOptions: ScheduleOptions = {
      timers: node.timers,
      queues: (): QueuePart => parts.queues,
      isDiskFull: () => member.process?.store.takesRecords() === false,
      onTimes: (_queue, outcome) => this.#schedules.onTime(member, outcome),
    };
    const clock = this.#jobs.clocks.clockOf(member);
    const { replica, parts } = await PartitionReplica.open(
      { ...options, clock, config: { ...options.config, ...retention } },
      {
        queues: { create: (context) => new QueuePart(context, queueOptions) },
        schedules: { create: (context) => new SchedulePart(context, scheduleOptions) },
      },
    );
    parts.queues.update({ topic: this.#topic.viewOf(member.id), retention });
    parts.schedules.update(this.#topic.schedulesAt(member.id));
    this.#opened.set(replica, { replica, ...parts, appliedCount: 0 });
    if (replica.appliedIndex > 0) this.#jobs.coverage.add("restart from a snapshot");
    return replica;
  }

  onCommitted(frame: Frame): void {
    this.#jobs.commit(frame);
    this.#schedules.firings.commit(frame);
  }

  onApplied(replica: PartitionReplica): void {
    const opened = this.#opened.get(replica);
    if (opened !== undefined && opened.appliedCount++ % COMPARE_EVERY === 0) {
      this.states.check(replica);
    }
  }

  /** Undefined while the machine has no replica that serves. */
  servedBy(member: PartitionMember): (Served & Opened) | undefined {
    const replica = member.isStopping ? undefined : member.process?.replica;
    const opened = replica && this.#opened.get(replica);
    return opened && { member, ...opened };
  }
}
