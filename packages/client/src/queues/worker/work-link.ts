import type { CodedError } from "@stratalog/base";
import type {
  AbortedJob,
  Input,
  JobStart,
  LockedJobs,
  OwnJobs,
  WorkAsk,
  WorkLayout,
  WorkOpen,
  WorkReceipt,
  WorkReport,
  WorkRequest,
  WorkResponse,
} from "@stratalog/protocol";
import type { AskSource } from "../core/ask-plan.ts";
import { PROBE_AFTER_MS } from "../../connection/core/stream-silence.ts";
import type { Connection, OutgoingStream } from "../../ports/transport.ts";

/** Gets what a broker says on a link. */
export interface LinkListener {
  onLayout(link: WorkLink): void;
  onReceipt(link: WorkLink, receipt: WorkReceipt): void;
  onJobs(jobs: LockedJobs, ask: OpenAsk): void;
  /** A leader has these jobs locked for the worker. */
  onOwnJobs(jobs: readonly OwnJobs[]): void;
  /** Some worker has put the queue on hold. */
  onHeld(): void;
  onAborted(jobs: readonly AbortedJob[]): void;
  /** After each message. */
  onChange(): void;
  onEnd(link: WorkLink, error: CodedError): void;
}

/** A request for jobs that the broker has not answered. */
export interface OpenAsk {
  readonly maxJobs: number;
  readonly askedMs: number;
  readonly start: JobStart;
  waits: boolean;
  /** Locks that were released while the ask was open, as "partition/token". */
  disowned?: Set<string>;
}

/** A worker's stream to one broker. The commands between two flushes leave in one message. */
export class WorkLink implements AskSource {
  readonly brokerId: number;
  /** Undefined until the broker has accepted the worker. */
  layout: WorkLayout | undefined;
  /** Whether the link is relayed, and is to be replaced by a direct one once it is idle. */
  hasBetterRoute = false;
  hasJobs = false;
  askedCount = 0;
  lastAskId = 0;
  readonly #stream: OutgoingStream<Input<WorkRequest>>;
  readonly #listener: LinkListener;
  readonly #askWaitMs: number;
  readonly #asks = new Map<number, OpenAsk>();
  #reportCount = 0;
  #silentMs = 0;
  #idleMs = 0;
  #next: { recall: boolean; asks: Input<WorkAsk>[]; reports: Input<WorkReport>[] } | undefined;
  #isOver = false;

  constructor(
    broker: { readonly brokerId: number; readonly connection: Connection },
    open: Input<WorkOpen>,
    askWaitMs: number,
    listener: LinkListener,
  ) {
    this.#askWaitMs = askWaitMs;
    this.brokerId = broker.brokerId;
    this.#listener = listener;
    this.#stream = broker.connection.open("QueueService", "work", {
      onMessage: (message) => this.#receive(message),
      onBetterRoute: () => (this.hasBetterRoute = true),
      onEnd: (error) => this.end(error),
    });
    this.#stream.write({ open });
  }

  get openCount(): number {
    return this.#asks.size;
  }

  get isWaiting(): boolean {
    for (const ask of this.#asks.values()) if (ask.waits) return true;
    return false;
  }

  /** Whether the broker owes no answer. */
  get isIdle(): boolean {
    return this.#asks.size === 0 && this.#reportCount === 0;
  }

  ask(id: number, ask: OpenAsk): void {
    const { maxJobs, waits, start } = ask;
    this.#asks.set(id, ask);
    this.askedCount += maxJobs;
    this.lastAskId = id;
    this.#message().asks.push({ id, maxJobs, maxWaitMs: waits ? this.#askWaitMs : 0, start });
  }

  recall(): void {
    for (const ask of this.#asks.values()) ask.waits = false;
    this.#message().recall = true;
  }

  /** Ignores these jobs' locks if an open ask still brings them, since others may get the jobs. */
  disown(jobs: readonly OwnJobs[]): void {
    for (const ask of this.#asks.values()) {
      ask.disowned ??= new Set();
      for (const { partition, token } of jobs) ask.disowned.add(`${partition}/${token}`);
    }
  }

  report(report: Input<WorkReport>): void {
    this.#reportCount++;
    this.#message().reports.push(report);
  }

  /** Lets the transport find out whether the network has dropped the connection. */
  ping(): void {
    void this.#stream.ping?.();
  }

  stopRenewing(): void {
    this.#stream.write({ stopsRenewing: true });
  }

  /** Ignores congestion, because asks and unanswered outcomes have bounds of their own. */
  flush(): void {
    if (this.#next !== undefined) this.#stream.write(this.#next);
    this.#next = undefined;
  }

  /**
   * Returns for how long the broker has been silent while it owed an answer. Ticks measure it, and
   * not the clock, so that a blocked event loop is not blamed on the broker.
   */
  tick(periodMs: number, nowMs: number): number {
    let isOwing = this.layout === undefined || this.#reportCount > 0;
    for (const { waits, askedMs } of this.#asks.values()) {
      isOwing ||= !waits || nowMs > askedMs + this.#askWaitMs;
    }
    this.#silentMs = isOwing ? this.#silentMs + periodMs : 0;
    this.#idleMs = this.isIdle ? this.#idleMs + periodMs : 0;
    // A dead stream would never say that it has jobs, so it gets an ask, which must be answered.
    this.hasJobs ||= this.#idleMs >= PROBE_AFTER_MS;
    return this.#silentMs;
  }

  /** Ends the stream. Without an error the listener is not called. */
  end(error?: CodedError): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#stream.cancel();
    if (error !== undefined) this.#listener.onEnd(this, error);
  }

  #message(): { recall: boolean; asks: Input<WorkAsk>[]; reports: Input<WorkReport>[] } {
    this.#next ??= { recall: false, asks: [], reports: [] };
    return this.#next;
  }

  #receive(response: WorkResponse): void {
    if (this.#isOver) return;
    const { layout, receipts, deliveries, aborted, ownJobs, hasJobs, wasHeld } = response;
    const listener = this.#listener;
    this.#silentMs = 0;
    if (layout !== null) {
      this.layout = layout;
      listener.onLayout(this);
    }
    for (const receipt of receipts) {
      this.#reportCount--;
      listener.onReceipt(this, receipt);
    }
    for (const { id, locks } of deliveries) {
      const ask = this.#asks.get(id);
      if (ask === undefined) continue;
      this.#asks.delete(id);
      this.askedCount -= ask.maxJobs;
      let count = 0;
      for (const jobs of locks) {
        for (const range of jobs.ranges) count += range.count;
        if (ask.disowned?.has(`${jobs.partition}/${jobs.token}`) === true) continue;
        listener.onJobs(jobs, ask);
      }
      this.hasJobs = count >= ask.maxJobs && !this.isWaiting;
    }
    if (ownJobs.length > 0) listener.onOwnJobs(ownJobs);
    if (aborted.length > 0) listener.onAborted(aborted);
    this.hasJobs ||= hasJobs;
    if (wasHeld) listener.onHeld();
    listener.onChange();
  }
}
