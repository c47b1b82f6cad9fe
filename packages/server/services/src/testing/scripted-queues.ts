import { brokerId, type CodedError, present, SeededRandom, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import type { PartitionService } from "@stratalog/partition";
import type { PartitionQueues, Settlement, TakenJobs, TakeRequest } from "@stratalog/queues";
import { batchTasks } from "@stratalog/record-batch";
import { ANONYMOUS } from "../access/principal.ts";
import type { Call } from "../call.ts";
import type { OperatedQueues } from "../ports/queue-leaders.ts";
import { createServices } from "../services.ts";
import { fakeAccessHost } from "./fake-access.ts";
import { fakeBrokerInfo } from "./fake-broker-info.ts";
import { FakeCluster } from "./fake-cluster.ts";
import { FakeCoordinator } from "./fake-coordinator.ts";
import { FakeDrains } from "./fake-drains.ts";
import { FakeScrub } from "./fake-scrub.ts";
import { FakeRepairs } from "./fake-repairs.ts";
import { FakeUpgrade } from "./fake-upgrade.ts";
import { noServiceMetrics } from "./no-service-metrics.ts";
import { noTransactionCoordinator } from "./no-transaction-coordinator.ts";
import { NO_RESULTS } from "./no-results.ts";

const JOB_BYTES = 1_000;

/** One partition's queue, whose jobs are only a number. It notes what it is asked. */
export class ScriptedPartition implements PartitionQueues {
  waiting = 0;
  /** Set: this replica does not lead. */
  refusal: CodedError | undefined;
  /** A lock commits when this resolves. */
  commit: Promise<unknown> = Promise.resolve();
  takeCount = 0;
  readonly settled: Settlement[] = [];
  readonly listeners = new Set<() => void>();

  readonly results = NO_RESULTS;
  readonly finishing = () => ({ term: 1, jobs: [] });
  readonly schedules = () => Promise.resolve([]);

  add(count: number): void {
    this.waiting += count;
    for (const listener of this.listeners) listener();
  }

  take(_queue: number, { maxJobs }: TakeRequest): Promise<TakenJobs> | undefined {
    this.takeCount++;
    if (this.refusal !== undefined) throw this.refusal;
    const count = Math.min(maxJobs, this.waiting);
    if (count === 0) return undefined;
    this.waiting -= count;
    const jobs = [{ offset: 0, count, attempt: 1, priority: 4 }];
    return this.commit.then(() => ({
      token: 1,
      lockMs: 1,
      jobs,
      batches: [],
      bytes: count * JOB_BYTES,
    }));
  }

  onWork(callback: () => void): () => void {
    this.listeners.add(callback);
    return () => void this.listeners.delete(callback);
  }

  async settle(_queue: number, settlements: readonly Settlement[]) {
    this.settled.push(...settlements);
    return [];
  }

  status() {
    if (this.refusal !== undefined) return undefined;
    const counts = { waiting: this.waiting, delayed: 0, locked: 0, retrying: 0, dead: 0 };
    const offsets = { startOffset: 0, doneOffset: 0, endOffset: 0, lostCount: 0 };
    return { counts, oldestMs: this.waiting, ...offsets, bounds: [] };
  }

  async describe() {
    if (this.refusal !== undefined) throw this.refusal;
    return present(this.status(), "a leader's status");
  }

  async peek(_queue: number, { fromOffset = 0, maxJobs }: Parameters<PartitionQueues["peek"]>[1]) {
    const end = Math.min(this.waiting, fromOffset + maxJobs);
    const job = { state: "waiting", priority: 4, failedCount: 0, timeMs: 0 } as const;
    const jobs = Array.from({ length: end - fromOffset }, (_, at) => ({
      ...job,
      offset: fromOffset + at,
    }));
    return { jobs, batches: [], nextOffset: end < this.waiting ? end : undefined };
  }

  async purge(_queue: number, { maxJobs = Infinity }: Parameters<PartitionQueues["purge"]>[1]) {
    if (this.refusal !== undefined) throw this.refusal;
    const count = Math.min(maxJobs, this.waiting);
    this.waiting -= count;
    return count;
  }

  readonly renew = async () => [];
  readonly giveBack = async () => {};
  termOf: PartitionQueues["termOf"] = () => 1;
  lockedFor: PartitionQueues["lockedFor"] = () => [];
  readonly revive = async () => 0;
  readonly cancel = async () => "not-found" as const;
  readonly cancelJobs = this.cancel;
  readonly get = async () => ({ type: "none" }) as const;
  readonly wait = async () => ({ ended: [] });
  readonly abortedJobs = () => [];
  readonly onAbort = () => () => {};
  readonly findErased = async () => ({ erasedOffset: 0, offsets: [] });
  readonly endHold = async () => {};
  readonly reset = async () => {};
}

/** Services on manual time, with the queue "mail" on the topic "jobs", whose partitions are here. */
export async function scriptedQueue(partitionCount: number) {
  const cluster = FakeCluster.formed();
  const time = new ManualTime();
  const partitions = Array.from({ length: partitionCount }, () => new ScriptedPartition());
  const audited: object[] = [];
  const logger = { ...silentLogger, info: (fields: object) => void audited.push(fields) };
  const services = createServices({
    accessHost: { ...fakeAccessHost, time: { clock: time, timers: time }, logger },
    brokerId: brokerId(1),
    clock: time,
    timers: time,
    random: new SeededRandom(1),
    metrics: noServiceMetrics,
    replicas: {
      ledPartitions: () => [],
      sizesOf: () => undefined,
      damagedCount: 0,
      lookup: (topic, partition) => {
        const queues = topic === "jobs" ? partitions[partition] : undefined;
        // Queues do not use the replica.
        return queues
          ? { kind: "local", replica: {} as PartitionService, queues }
          : cluster.lookup(topic, partition);
      },
    },
    metadata: cluster,
    leaders: cluster,
    health: cluster,
    controller: cluster,
    coordinator: new FakeCoordinator(),
    transactionCoordinator: noTransactionCoordinator,
    brokerInfo: fakeBrokerInfo,
    upgrade: new FakeUpgrade(),
    drains: new FakeDrains(),
    scrub: new FakeScrub(),
    erasures: { waitsFor: () => Promise.resolve([]) },
    elections: cluster,
    backups: cluster,
    contents: cluster,
    groupStates: { findGroups: () => Promise.resolve([]) },
    stores: cluster,
    // The first topic's groups count from 1.
    queueActivity: cluster.queueActivity,
    queueLeaders: {
      queuesAt: (_, group): OperatedQueues => partitions[group - 1] ?? new ScriptedPartition(),
    },
    repairs: new FakeRepairs(cluster),
    topicDefaults: { partitionCount: 1, config: {} },
    produceInflightBytes: 1_000,
    recoder: batchTasks,
  });
  const call: Call = {
    principal: ANONYMOUS,
    timeoutMs: 30_000,
    signal: new AbortController().signal,
  };
  const queue = await services.queues.create({ name: "mail", topic: "jobs", partitionCount }, call);
  const at = (partition: number) => present(partitions[partition], "a partition");
  return { cluster, services, time, partitions, at, call, queue, audited };
}
