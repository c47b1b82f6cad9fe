import {
  type Input,
  invalidRequest,
  type JobStart,
  numberFromWire,
  toWireError,
  type WorkOpen,
  type WorkRequest,
  type WorkResponse,
} from "@stratalog/protocol";
import type { TakeRequest } from "@stratalog/queues";
import type { WorkNews, WorkSession } from "@stratalog/services";
import {
  MAX_JOBS,
  MAX_WAIT_MS,
  refusedToWire,
  settlementsFromWire,
  tokensFromWire,
} from "./job-messages.ts";
import {
  localized,
  type MethodEnvironment,
  type OpenStream,
  type StreamHandler,
} from "./method.ts";

const STARTS: Readonly<Partial<Record<JobStart, TakeRequest["start"]>>> = {
  JOB_START_AT_ONCE: "at-once",
  JOB_START_AHEAD: "ahead",
};

/** One work stream. Its first message creates the session. */
export class WorkCall implements StreamHandler<WorkRequest> {
  readonly #environment: MethodEnvironment;
  readonly #stream: OpenStream<WorkResponse>;
  #session: WorkSession | undefined;

  constructor(environment: MethodEnvironment, stream: OpenStream<WorkResponse>) {
    this.#environment = environment;
    this.#stream = stream;
  }

  onMessage({ open, reports, recall, asks, stopsRenewing }: WorkRequest): void {
    if (open !== null && this.#session === undefined) this.#session = this.#open(open);
    else if (open !== null || this.#session === undefined) {
      throw invalidRequest("open belongs in the first message, and only there");
    }
    const session = this.#session;
    for (const report of reports) {
      session.report({
        id: report.id,
        partition: report.partition,
        settlements: settlementsFromWire(report.settlements, 0),
        renewTokens: tokensFromWire(report.renewTokens, 0),
      });
    }
    if (recall) session.recall();
    for (const ask of asks) {
      session.ask({
        id: ask.id,
        maxJobs: numberFromWire(ask.maxJobs, MAX_JOBS),
        maxWaitMs: numberFromWire(ask.maxWaitMs, MAX_WAIT_MS),
        start: STARTS[ask.start],
      });
    }
    if (stopsRenewing) session.stopRenewing();
  }

  onWritable(): void {
    this.#session?.onWritable();
  }

  onEnd(): void {
    if (this.#session === undefined) this.#stream.end();
    else this.#session.end();
  }

  onClose(): void {
    this.#session?.close();
  }

  #open(open: WorkOpen): WorkSession {
    const stream = this.#stream;
    const { principal } = stream;
    const { work } = this.#environment.services;
    const queue = work.resolve(
      { name: open.queue, topic: open.topic, id: open.queueId },
      principal,
    );
    return work.openSession({
      queue,
      worker: open.worker || stream.peer,
      workerId: open.workerId || undefined,
      lockMs: open.lockMs || undefined,
      principal,
      stream: {
        get isWritable() {
          return stream.isWritable;
        },
        send: (news) => stream.write(this.#encode(news)),
        setReading: (isReading) => stream.setReading(isReading),
        end: () => stream.end(),
        fail: (error) => stream.fail(error),
      },
    });
  }

  #encode({
    layout,
    receipts,
    deliveries,
    aborted,
    ownJobs,
    hasJobs,
    wasHeld,
  }: WorkNews): Input<WorkResponse> {
    return {
      layout,
      aborted,
      ownJobs,
      hasJobs,
      wasHeld,
      receipts: receipts.map((receipt) =>
        "error" in receipt
          ? { id: receipt.id, error: toWireError(localized(this.#environment, receipt.error)) }
          : { ...receipt, refused: receipt.refused.map(refusedToWire) },
      ),
      deliveries: deliveries.map(({ id, locks }) => ({
        id,
        locks: locks.map(({ queue, partition, token, lockMs, waitedMs, jobs, batches }) => {
          const keepsResults = this.#environment.services.work.keepsResults(queue);
          return { partition, token, lockMs, waitedMs, ranges: jobs, batches, keepsResults };
        }),
      })),
    };
  }
}
