import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from "node:http";
import { ByteWriter, type CodedError, type Timer, type Timers } from "@stratalog/base";
import { headBytesOf } from "@stratalog/gateways";
import { GATEWAY_LIMITS } from "../core/limits.ts";
import { badRequest, type RequestKind } from "../core/problem.ts";
import type { MemoryLease } from "./memory-budget.ts";
import { clusterTimedOut } from "./within-time.ts";

/** A body is in a buffer of up to twice its size, and in the producer's batch. */
const BODY_COPIES = 3;
/** Until the gateway takes a body, Node reads at most twice from its connection. */
const READ_AHEAD_BYTES = 128 * 1024;
/** It makes an object for each chunk of those reads, and a chunk may have a single byte. */
const CHUNKED_READ_AHEAD_BYTES = 1024 * 1024;
/** The producer's own limit comes first, because it knows whether a write may be stored. */
const WRITE_MS = GATEWAY_LIMITS.waitMs + 2_000;

/** Caches must not keep records that are erased later, and browsers must not embed them. */
export const ANSWER_HEADERS = {
  "cache-control": "no-store, no-transform",
  "x-content-type-options": "nosniff",
  "cross-origin-resource-policy": "same-origin",
  // Clients that heed this close before a NAT forgets them. The gateway itself waits far longer.
  "keep-alive": "timeout=75",
} as const;

/** One request and its answer. */
export class Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly timers: Timers;
  /** It is "read" for as long as nothing has been given to the cluster. */
  kind: RequestKind = "read";
  readonly #expectsContinue: boolean;
  /** Made on demand, because writes need none. */
  #controller: AbortController | undefined;
  #interruption: CodedError | undefined;
  #timer: Timer | undefined;
  #isClosed = false;
  #onClosed: (() => void) | undefined;
  /** Ends a wait for the body, or for the caller to take what was written. */
  #endWait: (() => void) | undefined;
  #onOverdue: ((error: CodedError) => void) | undefined;

  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    options: { readonly timers: Timers; readonly expectsContinue: boolean },
  ) {
    this.request = request;
    this.response = response;
    this.timers = options.timers;
    this.#expectsContinue = options.expectsContinue;
  }

  /** Aborts when the caller has gone, the gateway stops, or the time is up. Only reads heed it. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#interruption !== undefined) this.#controller.abort();
    return this.#controller.signal;
  }

  /** Why the signal has aborted. */
  get interruption(): CodedError | undefined {
    return this.#interruption;
  }

  interrupt(reason: CodedError): void {
    this.#interruption ??= reason;
    this.#controller?.abort();
  }

  /** Sets the time limit of a read, in place of the previous one. */
  limitTime(limitMs: number): void {
    this.#setTimer(limitMs, () => this.interrupt(clusterTimedOut()));
  }

  /** Starts the time limit of a write, which is given to the cluster now. */
  beginWrite(kind: Exclude<RequestKind, "read">): void {
    this.kind = kind;
    this.#setTimer(WRITE_MS, () => this.#onOverdue?.(clusterTimedOut({ outcomeUnknown: true })));
  }

  /**
   * The result of a request's work, unless its write is overdue. The write then goes on. A producer
   * can take a minute, because its own limit begins only once it has found the topic.
   */
  unlessOverdue<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#onOverdue = reject;
      work.then(resolve, reject);
    });
  }

  liftTimeLimit(): void {
    this.#timer?.cancel();
  }

  /** Whether the request comes in chunks. Only its end then shows whether it has a body. */
  get isChunked(): boolean {
    return this.request.headers["transfer-encoding"] !== undefined;
  }

  /** The memory that the request can take before its body is read. */
  get unreadBytesMax(): number {
    const { "content-length": length = 0 } = this.request.headers;
    const bodyBytes = this.isChunked
      ? CHUNKED_READ_AHEAD_BYTES
      : Math.min(+length, READ_AHEAD_BYTES);
    return headBytesOf(this.request) + bodyBytes;
  }

  /** Refuses an oversized body before the caller sends it, if it has said its size. */
  checkBody(): void {
    const { "content-length": length, "content-encoding": encoding } = this.request.headers;
    if (Number(length) > GATEWAY_LIMITS.bodyBytes) throw bodyTooLarge();
    if (encoding === undefined || encoding === "identity") return;
    throw badRequest("the gateway does not unpack bodies: leave Content-Encoding out", 415);
  }

  /** Memory is taken as the bytes arrive, so that a caller cannot hold it by sending nothing. */
  readBody(lease: MemoryLease): Promise<Uint8Array> {
    if (this.#isClosed) return Promise.reject(callerGone());
    if (this.#expectsContinue) this.response.writeContinue();
    return new Promise((resolve, reject) => {
      // A list of the chunks would take hundreds of bytes for each, however short it is.
      const body = new ByteWriter(0);
      const fail = (error: unknown): void => {
        // The request goes on flowing, because closing with unread bytes would discard the answer.
        this.request.off("data", take).off("end", finish);
        reject(error);
      };
      const take = (chunk: Buffer): void => {
        try {
          holdBody(lease, body.length + chunk.length);
          body.bytes(chunk);
        } catch (error) {
          fail(error);
        }
      };
      const finish = (): void => {
        this.#endWait = undefined;
        resolve(body.finish());
      };
      this.#endWait = () => fail(callerGone());
      this.request.on("data", take).on("end", finish);
    });
  }

  /** Sends a whole answer. */
  answer(
    status: number,
    contentType: string,
    body: string | Uint8Array,
    headers?: OutgoingHttpHeaders,
  ): void {
    this.response.writeHead(status, {
      "content-type": contentType,
      "content-length": Buffer.byteLength(body),
      ...ANSWER_HEADERS,
      ...headers,
    });
    this.end(body);
  }

  /** Ends the answer. A caller that does not take it loses its connection. */
  end(rest: string | Uint8Array): void {
    const { response } = this;
    response.end(rest);
    if (!response.writableFinished)
      this.#setTimer(GATEWAY_LIMITS.stalledMs, () => response.destroy());
  }

  /** Resolves with whether the caller has taken what was written, within a time. */
  drained(withinMs: number): Promise<boolean> {
    const { response, signal } = this;
    if (signal.aborted || !response.writableNeedDrain) return Promise.resolve(!signal.aborted);
    return new Promise((resolve) => {
      const settle = (hasDrained: boolean): void => {
        timer.cancel();
        response.off("drain", onDrain);
        signal.removeEventListener("abort", giveUp);
        resolve(hasDrained);
      };
      const onDrain = (): void => settle(true);
      const giveUp = (): void => settle(false);
      const timer = this.timers.after(withinMs, giveUp);
      response.on("drain", onDrain);
      signal.addEventListener("abort", giveUp);
    });
  }

  /** Calls back when the answer is sent or the connection is lost. */
  whenClosed(callback: () => void): void {
    if (this.#isClosed) callback();
    else this.#onClosed = callback;
  }

  /** The answer is sent, or the connection is lost. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer?.cancel();
    if (this.#controller !== undefined || !this.response.writableEnded)
      this.interrupt(callerGone());
    this.#endWait?.();
    this.#onClosed?.();
  }

  #setTimer(delayMs: number, task: () => void): void {
    this.#timer?.cancel();
    if (!this.#isClosed) this.#timer = this.timers.after(delayMs, task);
  }
}

/** Takes the memory for a body. Throws if it is too large, or the budget is used up. */
export function holdBody(lease: MemoryLease, sizeBytes: number): void {
  if (sizeBytes > GATEWAY_LIMITS.bodyBytes) throw bodyTooLarge();
  lease.growTo(sizeBytes * BODY_COPIES);
}

function bodyTooLarge(): CodedError {
  const batches = "in a batch, the request's record headers count once for each line";
  return badRequest(`a body may have at most ${GATEWAY_LIMITS.bodyBytes} bytes; ${batches}`, 413);
}

function callerGone(): CodedError {
  return badRequest("the caller has closed the connection", 408);
}
