import type { Socket } from "node:net";
import type { Clock, Logger, Timers } from "@stratalog/base";
import {
  encodeResponse,
  MalformedMessage,
  MessageReader,
  readRequestHeader,
  type RequestHeader,
} from "@stratalog/kafka-protocol";
import type { Principal, Services } from "@stratalog/services";
import type { CallGuard } from "../sockets/call-guard.ts";
import { FrameSplitter } from "./frame-splitter.ts";
import type { KafkaCall, KafkaClient, KafkaHandler } from "./handler.ts";

/** Counts requests. `api` comes from a fixed set of names, so it is safe as a label. */
export interface KafkaMetrics {
  kafkaAnswered(api: string, durationMs: number): void;
}

/** Parts that all connections of a listener share. */
export interface KafkaEnvironment {
  readonly listener: string;
  readonly handlers: ReadonlyMap<number, KafkaHandler>;
  readonly services: Services;
  /** The clock for timestamps and expiry, which a test may move. */
  readonly clock: Clock;
  readonly timers: Timers;
  /** The machine's own clock, for durations of requests and connections. */
  readonly steadyClock: Clock;
  readonly logger: Logger;
  readonly metrics: KafkaMetrics;
  readonly requestBytesMax: number;
  readonly timeoutMs: number;
  /** Reports a client that was disconnected for what it sent. */
  refuse(client: KafkaClient, reason: string): void;
}

/** Reading pauses when a connection has this many unanswered requests. */
const REQUESTS_MAX = 128;

interface Request {
  readonly header: RequestHeader;
  readonly reader: MessageReader;
  readonly handler: KafkaHandler;
  readonly bytes: number;
}

/** An answer that waits for those before it. */
interface Answer {
  pieces: readonly Uint8Array[] | undefined;
  isReady: boolean;
  readonly sentCallbacks: (() => void)[];
}

/**
 * One client's connection. Requests are handled one at a time, and answers leave in the order of
 * the requests. Only consecutive requests of a pipelined API (Produce) run concurrently. Their
 * batches keep their order, because each reaches its partition as soon as its request starts.
 * Created by `KafkaPort`.
 */
export class KafkaConnection {
  readonly client: KafkaClient;
  readonly #socket: Socket;
  readonly #principal: Principal;
  /** Counts this connection's memory against the limits, and closes it when its client stalls. */
  readonly #guard: CallGuard;
  readonly #environment: KafkaEnvironment;
  readonly #splitter: FrameSplitter;
  readonly #closed = new AbortController();
  /** Aborts when the connection closes or drains. */
  readonly #closedOrDraining = new AbortController();
  readonly #requests: Request[] = [];
  readonly #answers: Answer[] = [];
  /** Bytes of the requests that are not answered. */
  #heldBytes = 0;
  #runningCount = 0;
  /** Whether the last request that was started belongs to a pipelined API. */
  #isPipelining = false;
  #isDraining = false;
  #isCorked = false;
  #lastRequestMs: number;
  #stopWaitingForRoom: (() => void) | undefined;

  constructor(options: {
    readonly socket: Socket;
    readonly principal: Principal;
    readonly guard: CallGuard;
    readonly environment: KafkaEnvironment;
  }) {
    const { socket, environment } = options;
    this.#socket = socket;
    this.#principal = options.principal;
    this.#guard = options.guard;
    this.#environment = environment;
    this.client = {
      address: (socket.remoteAddress ?? "").replace(/^::ffff:/, ""),
      clientId: "",
      software: undefined,
      topics: new Set(),
      closed: this.#closed.signal,
    };
    this.#lastRequestMs = environment.steadyClock.monotonicMs();
    this.#splitter = new FrameSplitter({
      maxBytes: environment.requestBytesMax,
      onFrame: (frame) => this.#receive(frame),
    });
    socket.on("data", (chunk) => {
      const problem = this.#splitter.push(chunk);
      if (problem !== undefined) {
        this.#refuse(`it sent ${problem}`);
      } else if (!this.#guard.setRequestBytes(this.#splitter.heldBytes) && this.isIdle) {
        // With requests in flight the connection pauses instead: their answers make room.
        this.#refuse("requests that are not whole yet take all room");
      } else {
        this.#pump();
      }
    });
    socket.on("drain", () => this.#pump());
    socket.once("close", () => this.#close());
  }

  get isIdle(): boolean {
    return this.#answers.length === 0 && this.#requests.length === 0;
  }

  /** When the last request came, or the connection was opened. */
  get lastRequestMs(): number {
    return this.#lastRequestMs;
  }

  /** Answers what was read, ends long polls, and closes the connection. */
  drain(): void {
    this.#isDraining = true;
    this.#closedOrDraining.abort();
    this.#endWhenIdle();
  }

  #endWhenIdle(): void {
    if (this.#isDraining && this.isIdle && !this.#socket.writableEnded) this.#socket.end();
  }

  #receive(frame: Uint8Array): void {
    if (this.#isDraining || this.#socket.destroyed) return;
    const { handlers } = this.#environment;
    try {
      const reader = new MessageReader(frame);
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
        const bytes = frame.length;
        this.#lastRequestMs = this.#environment.steadyClock.monotonicMs();
        this.#requests.push({ header, reader, handler, bytes });
        this.#heldBytes += bytes;
      }
    } catch (error) {
      this.#fail(error);
    }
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
      this.#requests.shift();
      this.#isPipelining = isPipelined;
      this.#start(next);
    }
    this.#pace();
    this.#endWhenIdle();
  }

  #start({ header, reader, handler, bytes }: Request): void {
    const { steadyClock: clock, metrics } = this.#environment;
    const startMs = clock.monotonicMs();
    const answer: Answer = { pieces: undefined, isReady: false, sentCallbacks: [] };
    this.#answers.push(answer);
    this.#runningCount++;
    handler
      .handle(reader, this.#callOf(header, answer))
      .then((write) => {
        if (write !== undefined) answer.pieces = encodeResponse(handler.api, header, write);
        metrics.kafkaAnswered(handler.api.name, clock.monotonicMs() - startMs);
      })
      .catch((error: unknown) => this.#fail(error))
      .finally(() => {
        answer.isReady = true;
        this.#heldBytes -= bytes;
        this.#runningCount--;
        this.#send();
        this.#pump();
      });
  }

  #callOf({ apiVersion }: RequestHeader, answer: Answer): KafkaCall {
    const { services, listener, clock, timers, logger, timeoutMs } = this.#environment;
    return {
      principal: this.#principal,
      timeoutMs,
      signal: this.#closedOrDraining.signal,
      version: apiVersion,
      clientId: this.client.clientId,
      client: this.client,
      listener,
      services,
      clock,
      timers,
      logger,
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

  /** Pauses reading while too much is in flight, here or on the whole broker. */
  #pace(): void {
    if (this.#socket.destroyed) return;
    const { budget } = this.#environment.services.produce;
    // Only producers wait for the budget: heartbeats and fetches go on while a disk is slow.
    const lacksBudget = this.#isPipelining && budget.isExhausted;
    if (lacksBudget && this.#stopWaitingForRoom === undefined) {
      this.#stopWaitingForRoom = budget.onRoom(() => {
        this.#stopWaitingForRoom = undefined;
        this.#pace();
      });
    }
    this.#reportMemory();
    const isFull =
      this.#requests.length + this.#answers.length >= REQUESTS_MAX ||
      (this.#guard.isCrowded && !this.isIdle) ||
      this.#socket.writableNeedDrain ||
      lacksBudget;
    if (isFull === this.#socket.isPaused()) return;
    if (isFull) this.#socket.pause();
    else this.#socket.resume();
    this.#guard.setRequestBytes(isFull ? 0 : this.#splitter.heldBytes);
    this.#reportMemory();
  }

  /**
   * Reports held memory to the guard. While this side pauses reading, an incomplete request counts
   * as state bytes: as request bytes it would make the guard close the connection as stalled.
   */
  #reportMemory(): void {
    const pausedBytes = this.#socket.isPaused() ? this.#splitter.heldBytes : 0;
    this.#guard.setStateBytes(this.#heldBytes + pausedBytes);
  }

  #fail(error: unknown): void {
    if (this.#closedOrDraining.signal.aborted) {
      // The request only waited, and its client gets no answer from this broker.
      this.#socket.destroy();
    } else if (error instanceof MalformedMessage) {
      this.#refuse(`a request is malformed: ${error.message}`);
    } else {
      this.#environment.logger.error({ err: error }, "a request failed because of a bug");
      this.#socket.destroy();
    }
  }

  #refuse(reason: string): void {
    if (this.#socket.destroyed) return;
    this.#environment.refuse(this.client, reason);
    this.#socket.destroy();
  }

  #close(): void {
    this.#requests.length = 0;
    this.#closed.abort();
    this.#closedOrDraining.abort();
    this.#stopWaitingForRoom?.();
    this.#guard.close();
  }
}
