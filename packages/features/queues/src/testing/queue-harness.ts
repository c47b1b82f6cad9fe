import { encodeUtf8, present, SeededRandom, TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import type { PartContext, RetentionPolicy } from "@stratalog/partition";
import { openLeader, type ReplicaHarness } from "@stratalog/partition/testing";
import {
  ATTEMPTS_HEADER,
  BACKOFF_HEADER,
  BatchBuilder,
  batchTasks,
  compressBatch,
  decodeBatch,
  DUE_HEADER,
  PRIORITY_HEADER,
} from "@stratalog/record-batch";
import type { Settlement } from "../core/job.ts";
import type { QueueDefinition, TopicQueues } from "../core/queue-definition.ts";
import type { QueueLimits } from "../core/queue-limits.ts";
import { QueuePart } from "../io/queue-part.ts";
import type { TakenJobs, TakeRequest } from "../ports/partition-queues.ts";

export const MAIL: QueueDefinition = {
  number: 1,
  name: "mail",
  from: "earliest",
  isOrderedByKey: false,
  holdsRecords: true,
  isPaused: false,
  lockMs: 30_000,
  attempts: 3,
  backoffMs: 1_000,
  backoffMaxMs: 60_000,
};

/** A record to add. Its options go into their headers as they are. */
export interface TestJob {
  readonly key?: string;
  readonly value?: string;
  readonly at?: number | string;
  readonly priority?: number | string;
  readonly attempts?: number | string;
  readonly backoffMs?: number | string;
}

type BatchOptions = ConstructorParameters<typeof BatchBuilder>[0];
type Phase = "open" | "committing" | "aborting";

/** A batch of jobs. */
export function jobBatch(jobs: readonly TestJob[], options: BatchOptions = {}): Uint8Array {
  const builder = new BatchBuilder(options);
  for (const { key, value = "job", at, priority, attempts, backoffMs } of jobs) {
    const headers = Object.entries({
      [DUE_HEADER]: at,
      [PRIORITY_HEADER]: priority,
      [ATTEMPTS_HEADER]: attempts,
      [BACKOFF_HEADER]: backoffMs,
    })
      .filter(([, text]) => text !== undefined)
      .map(([name, text]) => ({ key: name, value: encodeUtf8(String(text)) }));
    const keyBytes = key === undefined ? null : encodeUtf8(key);
    builder.append({ key: keyBytes, value: encodeUtf8(value), headers, timestampMs: 1 });
  }
  return builder.build();
}

/** A part on manual time, with the real decompression. */
export function testPart(context: PartContext, time: ManualTime, limits?: Partial<QueueLimits>) {
  return new QueuePart(context, {
    timers: time,
    random: new SeededRandom(1),
    inflate: (batch) => batchTasks.recode(batch, Infinity),
    limits: limits ?? {},
  });
}

/** The leader of a partition with the queue `MAIL`. Its Raft group commits when a call waits. */
export class QueueHarness {
  readonly partition: ReplicaHarness;
  readonly queues: QueuePart;
  readonly context: PartContext;
  /** What the coordinator says of each producer's transaction; by default "open". */
  readonly #phases: Map<number, Phase>;
  readonly #sequences = new Map<number, number>();

  private constructor(
    partition: ReplicaHarness,
    queues: QueuePart,
    context: PartContext,
    phases: Map<number, Phase>,
  ) {
    this.context = context;
    this.#phases = phases;
    this.partition = partition;
    this.queues = queues;
  }

  static async open(queue: Partial<QueueDefinition> = {}, limits?: Partial<QueueLimits>) {
    const time = new ManualTime();
    let context: PartContext | undefined;
    const create = (given: PartContext): QueuePart => {
      context = given;
      return testPart(given, time, limits);
    };
    const phases = new Map<number, Phase>();
    const status = {
      transactionalId: "orders",
      epoch: 0,
      number: 1,
      isListed: true,
      openedAtMs: 1,
    };
    const askCoordinator = (producerId: number) =>
      Promise.resolve({ ...status, phase: phases.get(producerId) ?? "open" });
    const partition = await openLeader({ time, askCoordinator }, { queues: { create } });
    const harness = new QueueHarness(
      partition,
      partition.parts.queues,
      present(context, "the context"),
      phases,
    );
    await harness.define({ queues: [{ ...MAIL, ...queue }] });
    return harness;
  }

  get nowMs(): number {
    return this.partition.time.wallMs();
  }

  async define(topic: Partial<TopicQueues>, retention: Partial<RetentionPolicy> = {}) {
    const whole = { queues: [MAIL], nextNumber: 2, removesDone: false, holdMaxBytes: -1, ...topic };
    this.queues.update({
      topic: whole,
      retention: { retentionMs: -1, retentionBytes: -1, ...retention },
    });
    await this.pass(0);
  }

  async add(jobs: readonly TestJob[], codec?: "gzip"): Promise<void> {
    const batch = codec ? await compressBatch(jobBatch(jobs), codec) : jobBatch(jobs);
    await this.run(this.partition.replica.produce({ batch, acks: "all", timeoutMs: 1_000 }));
    await this.counts();
  }

  /** Adds jobs in the transaction of a writer, which opens it. Writers count from 0. */
  async addIn(writer: number, jobs: readonly TestJob[], codec?: "gzip"): Promise<void> {
    const producerId = TRANSACTIONAL_PRODUCER_ID_MIN + writer;
    const baseSequence = this.#sequences.get(writer) ?? 0;
    this.#sequences.set(writer, baseSequence + jobs.length);
    const plain = jobBatch(jobs, {
      producerId,
      producerEpoch: 0,
      baseSequence,
      isTransactional: true,
    });
    const batch = codec ? await compressBatch(plain, codec) : plain;
    await this.run(this.partition.replica.produce({ batch, acks: "all", timeoutMs: 1_000 }));
  }

  /** Ends the transaction of a writer. */
  async end(writer: number, phase: Exclude<Phase, "open">): Promise<void> {
    const producerId = TRANSACTIONAL_PRODUCER_ID_MIN + writer;
    this.#phases.set(producerId, phase);
    await this.run(this.partition.replica.endTransaction(producerId));
    this.#phases.delete(producerId);
  }

  /** Lets time pass, and commits what is proposed. */
  async pass(durationMs: number, { mayExpire = true } = {}): Promise<void> {
    const { time, raft } = this.partition;
    await time.advanceAsync(durationMs);
    this.queues.maintain(mayExpire);
    await time.advanceAsync(0);
    raft.commit();
    await time.advanceAsync(0);
  }

  /** Commits until a call has its answer. */
  async run<T>(call: Promise<T>): Promise<T> {
    const { time, raft } = this.partition;
    const outcome = { isKnown: false };
    const note = (): void => void (outcome.isKnown = true);
    call.then(note, note);
    while (!outcome.isKnown) {
      await time.advanceAsync(0);
      raft.commit();
    }
    return await call;
  }

  async take(maxJobs = 100, request: Partial<TakeRequest> = {}): Promise<TakenJobs | undefined> {
    const taking = this.queues.take(1, { worker: "ann", maxJobs, maxBytes: 1 << 20, ...request });
    return taking && (await this.run(taking));
  }

  /** Answers for all jobs of a take. */
  settle(
    taken: TakenJobs | undefined,
    answer: Pick<Settlement, "action" | "delayMs" | "failure" | "yields">,
  ) {
    const { token, jobs } = present(taken, "a take");
    const settlements = jobs.map((range) => ({ ...range, holder: { token }, ...answer }));
    return this.run(this.queues.settle(1, settlements));
  }

  /** The counts that are not 0. */
  async counts(): Promise<Record<string, number>> {
    const { counts } = await this.run(this.queues.describe(1));
    return Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0));
  }

  /** Another term, in which this replica leads again. What was not committed is lost. */
  async failOver(): Promise<void> {
    const { raft } = this.partition;
    raft.becomeFollower({ leader: 2, truncate: true });
    raft.becomeLeader();
    raft.commit();
    await this.pass(0);
  }
}

/** The offsets of a take, in its order. */
export function offsetsOf(taken: TakenJobs | undefined): number[] {
  return (taken?.jobs ?? []).flatMap(({ offset, count }) =>
    Array.from({ length: count }, (_, at) => offset + at),
  );
}

/** The offsets of the records in batches. */
export function recordOffsets(batches: readonly Uint8Array[] = []): number[] {
  return batches.flatMap((batch) => Array.from(decodeBatch(batch), ({ offset }) => offset));
}
