import type { MethodDefinition } from "@grpc/grpc-js";
import { CodedError, type Timer } from "@stratalog/base";
import {
  type CallAnswer,
  type CallsRequest,
  type CallsResponse,
  decodeGrpcRequest,
  type Input,
  invalidRequest,
  STREAMED_REQUEST_BYTES_MAX,
  toWireError,
} from "@stratalog/protocol";
import type { Principal } from "@stratalog/services";
import type { CallEnvironment } from "../call-environment.ts";
import type { Answer, OpenStream, StreamHandler } from "../methods/method.ts";
import { runCall } from "../run-call.ts";
import { CALL_TIMEOUT_MS_MAX } from "../unary.ts";
import { AnswerQueue } from "./answer-queue.ts";

/** A unary method that a call stream offers. */
export interface StreamedMethod {
  readonly definition: MethodDefinition<unknown, unknown>;
  readonly answer: Answer<unknown, unknown>;
}

/** The limits of a connection, which also hold for its call stream. */
export interface CallStreamLimits {
  readonly streamsPerConnection: number;
  readonly idleMs: number;
}

interface CallSessionOptions {
  /** By path. */
  readonly methods: ReadonlyMap<string, StreamedMethod>;
  readonly limits: CallStreamLimits;
  readonly identify: (authorization: string) => Principal | Promise<Principal>;
  readonly onClose: () => void;
}

/** A message above 16 MiB would make the SDK end the stream, with all its other calls. */
const RESPONSE_BYTES_MAX = 16 * 1024 * 1024 - 64;

/**
 * The broker's side of a call stream.
 *
 * Invariant: a stream that is drained ends only after every call that has run is answered, because
 * the client concludes that the others had no effect.
 */
export class CallSession implements StreamHandler<CallsRequest> {
  readonly #environment: CallEnvironment;
  readonly #open: OpenStream<CallsResponse>;
  readonly #options: CallSessionOptions;
  readonly #answers: AnswerQueue;
  /** By id. */
  readonly #running = new Map<number, AbortController>();
  #usedMs: number;
  #idleTimer: Timer;
  #state: "open" | "ending" | "closed" = "open";

  constructor(
    environment: CallEnvironment,
    open: OpenStream<CallsResponse>,
    options: CallSessionOptions,
  ) {
    const { methods, limits } = options;
    this.#environment = environment;
    this.#open = open;
    this.#options = options;
    this.#answers = new AnswerQueue(open);
    this.#usedMs = environment.clock.monotonicMs();
    this.#idleTimer = environment.timers.after(limits.idleMs, () => this.#endIfIdle());
    open.write({
      greeting: { methods: [...methods.keys()], maxCalls: limits.streamsPerConnection },
    });
  }

  onMessage(call: CallsRequest): void {
    if (call.cancel) {
      this.#running.get(call.id)?.abort();
      return this.#answers.cancel(call.id);
    }
    const { definition, answer } = this.#accept(call);
    const { id, authorization } = call;
    const environment = this.#environment;
    const timeoutMs = Math.min(call.timeoutMs || environment.timeoutMs, CALL_TIMEOUT_MS_MAX);
    const controller = new AbortController();
    const deadline = environment.timers.after(timeoutMs, () => controller.abort());
    const finish = (outcome: Input<CallAnswer>): void => {
      deadline.cancel();
      this.#finish(id, outcome);
    };
    this.#running.set(id, controller);
    // A view would keep the whole message in memory.
    const bytes = Buffer.from(call.request);
    runCall(environment, answer, {
      path: definition.path,
      decode: () => decodeGrpcRequest(definition.path, bytes).request,
      timeoutMs,
      controller,
      admit: () => this.#options.identify(authorization),
    })
      .then((response) => withinLimit(definition.responseSerialize(response)))
      .then(
        (response) => finish({ id, response }),
        (error: unknown) => finish({ id, error: toWireError(error) }),
      );
  }

  onWritable(): void {
    this.#endIfAnswered();
  }

  onEnd(): void {
    this.#state = "ending";
    this.#endIfAnswered();
  }

  onClose(): void {
    this.#state = "closed";
    this.#idleTimer.cancel();
    for (const controller of this.#running.values()) controller.abort();
    this.#options.onClose();
  }

  get #unansweredCount(): number {
    return this.#running.size + this.#answers.count;
  }

  /** Returns the call's method. Throws, and so ends the stream, if the call breaks the protocol. */
  #accept({ id, method: path, request, authorization }: CallsRequest): StreamedMethod {
    const { methods, limits } = this.#options;
    const method = methods.get(path);
    if (method === undefined) throw invalidRequest("the greeting does not list the call's method");
    if (this.#running.has(id)) throw invalidRequest(`call ${id} is not answered yet`);
    if (this.#unansweredCount >= limits.streamsPerConnection) {
      throw invalidRequest(`at most ${limits.streamsPerConnection} calls may be unanswered`);
    }
    if (request.length + authorization.length > STREAMED_REQUEST_BYTES_MAX) {
      throw invalidRequest(`a call above ${STREAMED_REQUEST_BYTES_MAX} bytes must be unary`);
    }
    return method;
  }

  #finish(id: number, answer: Input<CallAnswer>): void {
    if (this.#state === "closed") return;
    this.#running.delete(id);
    this.#usedMs = this.#environment.clock.monotonicMs();
    this.#answers.add(answer);
  }

  #endIfAnswered(): void {
    if (this.#state === "ending" && this.#unansweredCount === 0) this.#open.end();
  }

  /** grpc-js closes only connections without a stream for being idle. */
  #endIfIdle(): void {
    const { clock, timers } = this.#environment;
    const idleMs = this.#running.size > 0 ? 0 : clock.monotonicMs() - this.#usedMs;
    const leftMs = this.#options.limits.idleMs - idleMs;
    if (leftMs > 0) this.#idleTimer = timers.after(leftMs, () => this.#endIfIdle());
    else this.#open.drain(new CodedError("BROKER_NOT_AVAILABLE", "the call stream was idle"));
  }
}

function withinLimit(response: Buffer): Buffer {
  if (response.length <= RESPONSE_BYTES_MAX) return response;
  const message = `a response of ${response.length} bytes is too large; ask for less`;
  throw new CodedError("MESSAGE_TOO_LARGE", message, {
    details: { limitBytes: RESPONSE_BYTES_MAX },
  });
}
