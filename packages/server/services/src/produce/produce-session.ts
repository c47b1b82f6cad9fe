import type { Timers } from "@stratalog/base";
import type { ProduceResult } from "@stratalog/partition";
import type { Principal } from "../access/principal.ts";
import type { QuotaPause } from "../access/quota-pause.ts";
import { BackpressurePause } from "./produce-backpressure.ts";
import type { BatchRequest, ProduceService } from "./produce-service.ts";

/** One batch of a stream. */
export interface SessionAppend extends BatchRequest {
  readonly correlation: number;
}

/** Result of one batch of a stream. */
export type AppendOutcome =
  | { readonly correlation: number; readonly result: ProduceResult }
  | { readonly correlation: number; readonly error: unknown };

/** Output of a session. */
export interface ProduceTransport {
  /**
   * Whether outcomes may be sent now. `ProduceSession.onWritable` is called when it becomes true.
   */
  readonly isWritable: boolean;
  /** `throttleMs` is the rest of a pause for the user's quota. It may come without outcomes. */
  send(outcomes: readonly AppendOutcome[], throttleMs: number): void;
  /** Pauses or resumes reading of requests. */
  setReading(isReading: boolean): void;
  /** Called when everything is answered after the client ended its side. */
  end(): void;
}

/** Limits of one stream. */
export interface ProduceSessionLimits {
  /** Unanswered bytes at which reading stops. */
  readonly inflightBytes: number;
  /** Appends without a sent answer at which reading stops. */
  readonly inflightCount: number;
}

/** Default limits. */
const PRODUCE_SESSION_LIMITS: ProduceSessionLimits = {
  inflightBytes: 32 * 1024 * 1024,
  inflightCount: 8_192,
};

/**
 * One client's stream of batches. Each batch reaches the service synchronously, so that the
 * partition's order is the stream's order. Answers that are ready at the same time leave in one
 * message. Reading stops while the stream, one of its partitions or the broker has too much in
 * flight. After `close` answers are dropped; the batches stay in flight and release their bytes
 * when their partitions answer.
 */
export class ProduceSession {
  readonly #service: ProduceService;
  readonly #principal: Principal;
  readonly #stream: ProduceTransport;
  readonly #timers: Timers;
  readonly #limits: ProduceSessionLimits;
  #inflightBytes = 0;
  #inflightCount = 0;
  #outcomes: AppendOutcome[] = [];
  #isFlushScheduled = false;
  #isReading = true;
  #state: "open" | "ending" | "closed" = "open";
  readonly #backpressurePause = new BackpressurePause(() => this.#pace());
  readonly #quotaPause: QuotaPause;

  constructor(options: {
    readonly service: ProduceService;
    readonly principal: Principal;
    readonly stream: ProduceTransport;
    readonly timers: Timers;
    readonly limits?: ProduceSessionLimits;
  }) {
    this.#service = options.service;
    this.#principal = options.principal;
    this.#stream = options.stream;
    this.#timers = options.timers;
    this.#limits = options.limits ?? PRODUCE_SESSION_LIMITS;
    this.#quotaPause = this.#service.quotas.pauseOf(this.#principal, "produce", () => {
      // The client learns that the stream is alive, or that the pause is over.
      if (this.#stream.isWritable) this.#stream.send([], this.#quotaPause.leftMs);
      this.#pace();
    });
    this.#backpressurePause.beginIfExhausted(this.#service.backpressure.budget);
    this.#pace();
  }

  get inflightCount(): number {
    return this.#inflightCount;
  }

  /** Appends a batch. */
  push(append: SessionAppend): void {
    if (this.#state !== "open") return;
    this.#append(append);
    this.#quotaPause.beginIfDue();
    this.#pace();
  }

  /** Answers with an error for an append that could not be decoded. */
  refuse(correlation: number, error: unknown): void {
    this.#answer({ correlation, error });
  }

  /** Called when the stream can take more. */
  onWritable(): void {
    this.#flush();
    this.#pace();
  }

  /** Called when the client ended its side. Batches in flight are still answered. */
  end(): void {
    if (this.#state !== "open") return;
    this.#state = "ending";
    this.#maybeEnd();
  }

  /** Called when the stream has closed. */
  close(): void {
    this.#state = "closed";
    this.#outcomes = [];
    this.#quotaPause.cancel();
    this.#backpressurePause.cancel();
  }

  #append(append: SessionAppend): void {
    const { correlation } = append;
    const bytes = append.batch.byteLength;
    this.#inflightBytes += bytes;
    this.#inflightCount++;
    const settle = (outcome: AppendOutcome): void => {
      this.#inflightBytes -= bytes;
      this.#inflightCount--;
      this.#answer(outcome);
    };
    this.#service.append(append, this.#principal, this.#backpressurePause).then(
      (result) => settle({ correlation, result }),
      (error: unknown) => settle({ correlation, error }),
    );
  }

  /** Queues an outcome. The flush is deferred, so that outcomes ready together share a message. */
  #answer(outcome: AppendOutcome): void {
    if (this.#state === "closed") return;
    this.#outcomes.push(outcome);
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#timers.endOfStep(() => {
      this.#isFlushScheduled = false;
      this.#flush();
      this.#pace();
    });
  }

  #flush(): void {
    if (this.#state === "closed" || !this.#stream.isWritable) return;
    if (this.#outcomes.length > 0) {
      const outcomes = this.#outcomes;
      this.#outcomes = [];
      this.#stream.send(outcomes, this.#quotaPause.leftMs);
    }
    this.#maybeEnd();
  }

  #maybeEnd(): void {
    if (this.#state !== "ending" || this.#inflightCount > 0 || this.#outcomes.length > 0) return;
    this.close();
    this.#stream.end();
  }

  /** Pauses or resumes reading according to the limits. */
  #pace(): void {
    if (this.#state !== "open") return;
    const { inflightBytes, inflightCount } = this.#limits;
    const isFull =
      this.#inflightBytes >= inflightBytes ||
      this.#inflightCount + this.#outcomes.length >= inflightCount;
    const isReading = !isFull && !this.#backpressurePause.isOn && !this.#quotaPause.isOn;
    if (isReading === this.#isReading) return;
    this.#isReading = isReading;
    this.#stream.setReading(isReading);
  }
}
