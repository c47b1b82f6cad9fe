import { type CodedError, encodeUtf8, SeededRandom, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import {
  type Input,
  type JobSettlement,
  messageCodec,
  type WorkAsk,
  type WorkReport,
  type WorkRequest,
  type WorkResponse,
} from "@stratalog/protocol";
import { BatchBuilder, patchBaseOffset } from "@stratalog/record-batch";
import { Stratalog } from "../api/stratalog.ts";
import type { Connection, StreamListener } from "../ports/transport.ts";

const LOCK_MS = 10_000;

/**
 * A queue of one partition on two brokers, without sockets and in manual time. The leader answers
 * after `roundTripMs`, unless it is silent. Locks never end by themselves.
 */
export class ScriptedQueue {
  readonly time = new ManualTime();
  readonly warnings: string[] = [];
  /** The fields of each warning. */
  readonly warningFields: Readonly<Record<string, unknown>>[] = [];
  readonly asks: WorkAsk[] = [];
  /** Offsets that are handed out as suspects. */
  readonly suspects = new Set<number>();
  /** The own attempts of jobs, by offset. */
  readonly attempts = new Map<number, number>();
  readonly log: Stratalog;
  /** What each broker was sent, also while it was silent. */
  readonly reports: (WorkReport & { readonly broker: number })[] = [];
  readonly silent = new Set<number>();
  /** Adds to each receipt. */
  receipt: (report: WorkReport) => Input<WorkResponse["receipts"][number]> = () => ({});
  /** Fails every call about queues. */
  refusal: CodedError | undefined;
  /** Whether the metadata lists the queue's topic. */
  hasTopic = true;
  damagesBatches = false;
  keepsResults = false;
  /** The jobs that a peek finds. */
  peeked: readonly object[] = [];
  queueAttempts = 5;
  roundTripMs = 1;
  #leader = { leaderId: 1, leaderEpoch: 1 };
  readonly #priorities: number[] = [];
  #takenCount = 0;
  #waiting: { readonly ask: WorkAsk; readonly send: Send; readonly sinceMs: number }[] = [];
  readonly #streams = new Map<number, StreamListener<WorkResponse>>();

  constructor(options: { readonly requestTimeoutMs?: number } = {}) {
    const { time } = this;
    const logger = {
      ...silentLogger,
      warn: (fields: Readonly<Record<string, unknown>>, text = "") => {
        this.warningFields.push(fields);
        this.warnings.push(text);
      },
    };
    const transport = { connect: (address: string) => this.#connect(address) };
    const environment = {
      clock: time,
      timers: time,
      random: new SeededRandom(1),
      transport,
      logger,
    };
    this.log = new Stratalog(environment, { brokers: ["broker:1"], ...options });
  }

  get takenCount(): number {
    return this.#takenCount;
  }

  /** Each settled job, as "offset action". */
  settled(broker?: number): string[] {
    const reports = this.reports.filter((report) => (broker ?? report.broker) === report.broker);
    return reports.flatMap(({ settlements }) => settlements.flatMap(eachJob));
  }

  add(count: number, priority = 4): void {
    this.#priorities.push(...Array.from({ length: count }, () => priority));
    this.#serve();
  }

  /** The other broker leads from now on; only the metadata says so. */
  elect(): void {
    const { leaderId, leaderEpoch } = this.#leader;
    this.#leader = { leaderId: 3 - leaderId, leaderEpoch: leaderEpoch + 1 };
    this.#waiting = [];
  }

  /** The leader sends a message that answers nothing. */
  announce(news: Input<WorkResponse>): void {
    this.#streams.get(this.#leader.leaderId)?.onMessage(decoded("WorkResponse", news));
  }

  /** The leader tells the worker that a job was aborted. */
  abort(job: { readonly token: number; readonly offset: number }): void {
    this.#streams
      .get(this.#leader.leaderId)
      ?.onMessage(decoded("WorkResponse", { aborted: [job] }));
  }

  endStream(broker: number, error: CodedError): void {
    this.#waiting = [];
    this.#streams.get(broker)?.onEnd(error);
  }

  #connect(address: string): Connection {
    const broker = Number(address.at(-1));
    const connection = {
      call: async (_service: string, method: string) => {
        if (method === "getMetadata") return decoded("GetMetadataResponse", this.#metadata());
        if (this.refusal !== undefined) throw this.refusal;
        if (method === "peekJobs") return decoded("PeekJobsResponse", { jobs: this.peeked });
        return decoded("DescribeQueueResponse", {
          queue: { name: "mail", topic: "mail", attempts: this.queueAttempts, lockMs: 30_000 },
        });
      },
      open: (_service: string, _method: string, listener: StreamListener<WorkResponse>) => {
        this.#streams.set(broker, listener);
        const send: Send = (response) => {
          if (this.silent.has(broker)) return;
          this.time.after(this.roundTripMs, () =>
            listener.onMessage(decoded("WorkResponse", response)),
          );
        };
        const write = (request: object) =>
          this.#receive(broker, decoded("WorkRequest", request), send);
        return { write, cancel: () => {}, onDrain: () => {} };
      },
      close: () => {},
    };
    return connection as unknown as Connection;
  }

  #metadata(): object {
    return {
      brokers: [1, 2].map((id) => ({ brokerId: id, host: "broker", port: id })),
      topics: this.hasTopic ? [{ name: "mail", partitions: [this.#leader] }] : [],
    };
  }

  #receive(broker: number, { open, reports, recall, asks }: WorkRequest, send: Send): void {
    if (open !== null) send({ layout: { partitionCount: 1, partitions: [0] } });
    for (const report of reports) {
      this.reports.push({ ...report, broker });
      send({ receipts: [{ id: report.id, ...this.receipt(report) }] });
    }
    this.asks.push(...asks);
    if (this.silent.has(broker)) return;
    if (recall)
      for (const { ask } of this.#waiting.splice(0)) send({ deliveries: [{ id: ask.id }] });
    this.#waiting.push(...asks.map((ask) => ({ ask, send, sinceMs: this.time.monotonicMs() })));
    this.#serve();
    for (const { ask } of this.#waiting)
      if (ask.maxWaitMs === 0) send({ deliveries: [{ id: ask.id }] });
    this.#waiting = this.#waiting.filter(({ ask }) => ask.maxWaitMs > 0);
  }

  #serve(): void {
    while (this.#takenCount < this.#priorities.length && this.#waiting.length > 0) {
      const { ask, send, sinceMs } = this.#waiting.shift()!;
      const first = this.#takenCount;
      const builder = new BatchBuilder();
      const ranges = this.#priorities.slice(first, first + ask.maxJobs).map((priority, index) => {
        builder.append({ key: null, value: encodeUtf8("job"), timestampMs: 1 });
        const offset = first + index;
        const [isSuspect, attempts] = [this.suspects.has(offset), this.attempts.get(offset)];
        return { offset, count: 1, attempt: 1, priority, isSuspect, attempts };
      });
      const batch = builder.build();
      patchBaseOffset(batch, 0, first);
      if (this.damagesBatches) batch.fill(0xff, -1);
      this.#takenCount += ranges.length;
      const waitedMs = this.time.monotonicMs() - sinceMs;
      const lock = { token: first + 1, lockMs: LOCK_MS, waitedMs, ranges, batches: [batch] };
      send({ deliveries: [{ id: ask.id, locks: [{ ...lock, keepsResults: this.keepsResults }] }] });
    }
  }
}

type Send = (response: Input<WorkResponse>) => void;

/** A message as the other end of the wire gets it. */
function decoded<Message>(name: string, message: object): Message {
  const codec = messageCodec<Message>(name);
  return codec.decode(codec.encode(message as Input<Message>));
}

function eachJob({ offset, count, action }: JobSettlement): string[] {
  const word = action.slice("JOB_ACTION_".length).toLowerCase();
  return Array.from({ length: count }, (_, index) => `${offset + index} ${word}`);
}
