import type { Socket } from "node:net";
import { CodedError, type Timer } from "@stratalog/base";
import {
  encodeResponse,
  MalformedMessage,
  MessageReader,
  readRequestHeader,
  type RequestHeader,
} from "@stratalog/kafka-protocol";
import { type Principal, BackpressurePause } from "@stratalog/services";
import type { CallGuard } from "../sockets/call-guard.ts";
import { FrameSplitter } from "./frame-splitter.ts";
import type { KafkaCall, KafkaClient, KafkaHandler } from "./handler.ts";
import type { KafkaEnvironment } from "./kafka-environment.ts";
import { QuotaGate } from "./quota-gate.ts";
import { RequestMemory } from "./request-memory.ts";
import { ConnectionLogIn } from "./sasl/connection-log-in.ts";
import { bareMessageHandler, encodeBareMessage } from "./sasl/sasl-handlers.ts";
import { isUnansweredRequest } from "./unanswered-request.ts";
import { clientAddress } from "../sockets/client-address.ts";

/** Reading pauses when a connection has this many unanswered requests. */
const REQUESTS_MAX = 128;
/** Largest request of a client that has yet to log in. It leaves room for a long token. */
const LOG_IN_BYTES_MAX = 64 * 1024;
/** Time that a client gets to end its side after the broker's. Some producers never read. */
export const LINGER_MS = 10_000;

interface Request {
  /** Undefined for a bare message of SASL, which follows version 0 of SaslHandshake. */
  readonly header: RequestHeader | undefined;
  readonly reader: MessageReader;
  readonly handler: KafkaHandler;
  readonly bytes: number;
  /** Whether it came after `drain`, so that the end of the connection does not wait for it. */
  readonly isLate: boolean;
  /** Set once, so that a request which waits for a quota is not audited again. */
  isAdmitted?: true;
}

/** An answer that waits for those before it. */
interface Answer {
  pieces: readonly Uint8Array[] | undefined;
  isReady: boolean;
  readonly isLate: boolean;
  readonly sentCallbacks: (() => void)[];
}

/**
 * One client's connection. Requests are handled one at a time, and answers leave in the order of
 * the requests. Only consecutive requests of a pipelined API (Produce) run concurrently. Their
 * batches keep their order, because each reaches its partition as soon as its request starts.
 */
export class KafkaConnection {
  readonly client: KafkaClient;
  readonly #socket: Socket;
  readonly #logIn: ConnectionLogIn;
  readonly #gate: QuotaGate;
  /** Counts this connection's memory against the limits, and closes it when its client stalls. */
  readonly #guard: CallGuard;
  readonly #environment: KafkaEnvironment;
  readonly #splitter: FrameSplitter;
  readonly #closed = new AbortController();
  /** Aborts when the connection closes or drains. */
  readonly #closedOrDraining = new AbortController();
  readonly #requests: Request[] = [];
  readonly #answers: Answer[] = [];
  readonly #memory: RequestMemory;
  #runningCount = 0;
  /** Whether the last request that was started belongs to a pipelined API. */
  #isPipelining = false;
  #isDraining = false;
  #isRefused = false;
  #lingerTimer: Timer | undefined;
  #isCorked = false;
  #lastRequestMs: number;
  readonly #backpressurePause = new BackpressurePause(() => this.#pace());

  constructor(options: {
    readonly socket: Socket;
    readonly principal: Principal;
    readonly guard: CallGuard;
    readonly environment: KafkaEnvironment;
  }) {
    const { socket, environment } = options;
    this.#socket = socket;
    this.#logIn = new ConnectionLogIn(options.principal, environment, {
      onRevoked: (error) => this.#refuse(error.message),
      onExpired: () => this.drain(),
    });
    this.#gate = new QuotaGate(environment.services.quotas, environment.steadyTime, () =>
      this.#pump(),
    );
    this.#guard = options.guard;
    this.#memory = new RequestMemory(options.guard);
    this.#environment = environment;
    this.client = {
      address: clientAddress(socket),
      clientId: "",
      software: undefined,
      hasAskedVersions: false,
      topics: new Set(),
      openedAtMs: environment.clock.monotonicMs(),
      closed: this.#closed.signal,
    };
    this.#lastRequestMs = environment.steadyTime.clock.monotonicMs();
    this.#splitter = new FrameSplitter({
      limit: () =>
        this.#logIn.isRequired && LOG_IN_BYTES_MAX < environment.requestBytesMax
          ? { maxBytes: LOG_IN_BYTES_MAX, name: "the limit before authentication" }
          : { maxBytes: environment.requestBytesMax, name: "socket.request.max.bytes" },
      onFrame: (frame) => this.#receive(frame),
    });
    socket.on("data", (chunk: Buffer) => this.#read(chunk));
    socket.on("drain", () => this.#pump());
    // A producer with acks=0 may leave while its last requests wait for a quota.
    socket.once("end", () => this.#expediteAll());
    socket.once("close", () => this.#close());
  }

  get isIdle(): boolean {
    return this.#answers.length === 0 && this.#requests.length === 0;
  }

  /** When the last request came, or the connection was opened. */
  get lastRequestMs(): number {
    return this.#lastRequestMs;
  }

  /**
   * Answers what was read, ends long polls, and closes the connection. Later requests are dropped,
   * and their client sends them again. Batches with acks=0 are still stored: it would not.
   */
  drain(): void {
    this.#isDraining = true;
    this.#closedOrDraining.abort();
    this.#expediteAll();
  }

  #expediteAll(): void {
    this.#gate.expediteAll();
    this.#pump();
  }

  #endWhenIdle(): void {
    if (!this.#isDraining || this.#socket.writableEnded || this.#socket.destroyed) return;
    if ((this.#answers[0] ?? this.#requests[0])?.isLate === false) return;
    this.#socket.end();
    const { timers } = this.#environment.steadyTime;
    this.#lingerTimer = timers.after(LINGER_MS, () => this.#socket.destroy());
  }

  #read(chunk: Buffer): void {
    const problem = this.#splitter.push(chunk);
    const hasRoom = this.#memory.endRead(this.#splitter.heldBytes);
    if (problem !== undefined) {
      this.#refuse(`it sent ${problem}`);
    } else if (!hasRoom && this.isIdle) {
      // With requests in flight the connection pauses instead: their answers make room.
      this.#refuse("incomplete requests have used up the buffer");
    } else {
      this.#pump();
    }
  }

  #receive(frame: Uint8Array): void {
    if (this.#isRefused || this.#socket.destroyed) return;
    const { handlers } = this.#environment;
    const isLate = this.#isDraining;
    try {
      if (isLate && (this.#logIn.expectsBareMessage || !isUnansweredRequest(frame))) return;
      const reader = new MessageReader(frame);
      const bytes = frame.length;
      if (this.#logIn.expectsBareMessage) {
        this.#enqueue({ header: undefined, reader, handler: bareMessageHandler, bytes, isLate });
        return;
      }
      const header = readRequestHeader(reader, (key) => handlers.get(key)?.api);
      this.client.clientId = header.clientId ?? "";
      const handler = handlers.get(header.apiKey);
      const { apiKey, apiVersion } = header;
      if (handler === undefined) {
        this.#refuse(`it asked for API ${apiKey}, which is not served`);
      } else if (!handler.api.serves(apiVersion) && !handler.answersAnyVersion) {
        const { name, versions } = handler.api;
        const served = `${versions[0]} to ${versions[1]} are served`;
        this.#refuse(`it asked for ${name} in version ${apiVersion}; ${served}`);
      } else {
        this.#enqueue({ header, reader, handler, bytes, isLate });
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  #enqueue(request: Request): void {
    this.#lastRequestMs = this.#environment.steadyTime.clock.monotonicMs();
    this.#requests.push(request);
    this.#memory.addRequest(request.bytes);
    this.#gate.noteQueued(request.handler.operation);
  }

  /** Starts queued requests, in order, until one has to wait. */
  #pump(): void {
    for (;;) {
      const next = this.#requests[0];
      if (next === undefined || this.#socket.destroyed) break;
      // Short requests can have long answers, which must not heap up before a slow reader.
      if (this.#socket.writableNeedDrain) break;
      const isPipelined = next.handler.isPipelined === true;
      if (this.#runningCount > 0 && !(this.#isPipelining && isPipelined)) break;
      if (!this.#admit(next)) break;
      const verdict = this.#gate.pass(this.#logIn.principal, next.handler.operation);
      if (verdict === "wait") break;
      this.#requests.shift();
      this.#isPipelining = isPipelined;
      this.#start(next, verdict === "over-quota");
    }
    this.#pace();
    this.#endWhenIdle();
  }

  /** Kafka's answers have no error for a missing login, so a refusal closes the connection. */
  #admit(request: Request): boolean {
    try {
      if (!request.isAdmitted) this.#logIn.admit(request.handler.operation);
      request.isAdmitted = true;
    } catch (error) {
      this.#refuse(`${request.handler.api.name} was refused: ${CodedError.from(error).message}`);
    }
    return request.isAdmitted === true;
  }

  #start(request: Request, isOverQuota: boolean): void {
    const { header, reader, handler, bytes, isLate } = request;
    const { clock } = this.#environment.steadyTime;
    const { metrics } = this.#environment;
    const startMs = clock.monotonicMs();
    const answer: Answer = { pieces: undefined, isReady: false, isLate, sentCallbacks: [] };
    this.#answers.push(answer);
    this.#runningCount++;
    handler
      .handle(reader, this.#callOf(request, answer, isOverQuota))
      .then((write) => {
        if (write !== undefined) {
          answer.pieces = header
            ? encodeResponse(handler.api, header, write)
            : encodeBareMessage(write);
        }
        metrics.kafkaAnswered(handler.api.name, clock.monotonicMs() - startMs);
      })
      .catch((error: unknown) => this.#fail(error))
      .finally(() => {
        answer.isReady = true;
        this.#memory.removeRequest(bytes);
        this.#runningCount--;
        this.#send();
        this.#pump();
      });
  }

  #callOf({ header, handler }: Request, answer: Answer, isOverQuota: boolean): KafkaCall {
    const { principal } = this.#logIn;
    const { services, listener, clock, timers, logger, timeoutMs } = this.#environment;
    return {
      principal,
      timeoutMs,
      signal: this.#closedOrDraining.signal,
      version: header?.apiVersion ?? 0,
      clientId: this.client.clientId,
      client: this.client,
      listener,
      services,
      clock,
      timers,
      logger,
      logIn: this.#logIn,
      isOverQuota,
      backpressurePause: this.#backpressurePause,
      throttleMs: () => this.#gate.throttleMs(principal, handler.operation),
      logRefusal: (reason) => {
        const refusal = { api: handler.api.name, user: principal.user, reason };
        this.#environment.logRefusal(this.client, refusal);
      },
      closeAfterAnswer: (reason) => this.#refuseAfterAnswer(reason),
      disconnect: () => this.#socket.destroy(),
      onSent: (callback) => answer.sentCallbacks.push(callback),
    };
  }

  /** Sends the answers that are ready, up to the first that is not. */
  #send(): void {
    for (let first = this.#answers[0]; first?.isReady === true; first = this.#answers[0]) {
      this.#answers.shift();
      const { pieces, sentCallbacks } = first;
      const finish = (): void => {
        for (const callback of sentCallbacks) callback();
      };
      if (pieces === undefined || this.#socket.destroyed) finish();
      else this.#write(pieces, finish);
    }
  }

  /** Corks the socket until the next tick, so that consecutive answers leave in one write. */
  #write(pieces: readonly Uint8Array[], onSent: () => void): void {
    if (!this.#isCorked) {
      this.#isCorked = true;
      this.#socket.cork();
      process.nextTick(() => {
        this.#isCorked = false;
        this.#socket.uncork();
      });
    }
    const bytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
    this.#guard.addAnswer(bytes);
    for (const [at, piece] of pieces.entries()) {
      if (at < pieces.length - 1) {
        this.#socket.write(piece);
        continue;
      }
      // The callback is called for a broken connection too.
      this.#socket.write(piece, () => {
        this.#guard.removeAnswer(bytes);
        onSent();
      });
    }
  }

  /** Pauses reading while too much is in flight, here, in a partition or on the whole broker. */
  #pace(): void {
    if (this.#socket.destroyed) return;
    // Only producers wait for the budget: heartbeats and fetches go on while a disk is slow.
    const lacksBudget = this.#isPipelining && this.#backpressurePause.isOn;
    const isFull =
      this.#requests.length + this.#answers.length >= REQUESTS_MAX ||
      (this.#guard.isCrowded && !this.isIdle) ||
      this.#socket.writableNeedDrain ||
      this.#gate.stopsReading(this.#memory.unansweredBytes) ||
      lacksBudget;
    if (isFull === this.#socket.isPaused()) return;
    if (isFull) this.#socket.pause();
    else this.#socket.resume();
    this.#memory.setPaused(isFull);
  }

  #fail(error: unknown): void {
    if (error instanceof MalformedMessage) {
      this.#refuse(`a request is malformed: ${error.message}`);
      return;
    }
    // A handler that was waiting may throw when the connection closes or drains.
    const { aborted, reason } = this.#closedOrDraining.signal;
    const isExpected = aborted && (error === reason || CodedError.is(error));
    if (!isExpected) {
      this.#environment.logger.error({ err: error }, "a request failed because of a bug");
    }
    this.#socket.destroy();
  }

  #refuse(reason: string): void {
    if (this.#socket.destroyed) return;
    this.#environment.refuse(this.client, reason);
    this.#socket.destroy();
  }

  #refuseAfterAnswer(reason: string): void {
    this.#environment.refuse(this.client, reason);
    this.#requests.length = 0;
    this.#isRefused = true;
    this.#isDraining = true;
    this.#socket.once("finish", () => this.#socket.destroy());
  }

  #close(): void {
    this.#lingerTimer?.cancel();
    this.#logIn.close();
    this.#gate.close();
    this.#requests.length = 0;
    this.#closed.abort();
    this.#closedOrDraining.abort();
    this.#backpressurePause.cancel();
    this.#guard.close();
  }
}
