import type { handleBidiStreamingCall, ServerDuplexStream } from "@grpc/grpc-js";
import { type CodedError, type ErrorCode, present } from "@stratalog/base";
import { decodeGrpcRequest, type Input, toCallStatus } from "@stratalog/protocol";
import type { Principal } from "@stratalog/services";
import { type CallEnvironment, failure } from "./call-environment.ts";
import type { Identify } from "./connection-principals.ts";
import type { CallGuard } from "../sockets/call-guard.ts";
import type { OpenStream, Serve, StreamHandler } from "./methods/method.ts";
import { StreamWriter } from "./stream-writer.ts";

/** Adapts a streaming method to grpc-js. */
export function bidi<Request, Response>(
  environment: CallEnvironment,
  identify: Identify,
  serve: Serve<Request, Response>,
): handleBidiStreamingCall<Buffer, Input<Response>> {
  return (call) => {
    new BidiCall<Request, Response>(environment, call).run(identify, serve);
  };
}

/** One stream from opening to end. */
class BidiCall<Request, Response> implements OpenStream<Response> {
  readonly #environment: CallEnvironment;
  readonly #call: ServerDuplexStream<Buffer, Input<Response>>;
  readonly #writer: StreamWriter<Input<Response>>;
  /** Counts the call's memory and pauses its reads. */
  readonly #guard: CallGuard;
  readonly #method: string;
  #principal: Principal | undefined;
  #handler: StreamHandler<Request> | undefined;
  #isOver = false;
  /** Set by `#drain`: the error with which the stream ends after its started work is answered. */
  #drainReason: CodedError | undefined;
  /** Removes the stream from the listener's open calls. */
  #unregister: () => void = () => {};

  constructor(environment: CallEnvironment, call: ServerDuplexStream<Buffer, Input<Response>>) {
    this.#environment = environment;
    this.#call = call;
    this.#method = call.getPath();
    this.#guard = environment.guards.of(call.metadata);
    this.#writer = new StreamWriter(call, () => this.#handler?.onWritable());
  }

  get peer(): string {
    return this.#call.getPeer();
  }

  get principal(): Principal {
    return present(this.#principal, "a stream is served after its caller is known");
  }

  /**
   * Also false while the connection or the broker is at its memory limit ("crowded"). The handler's
   * `onWritable` is then called when memory is freed.
   */
  get isWritable(): boolean {
    if (!this.#writer.isWritable) return false;
    if (!this.#guard.isCrowded) return true;
    this.#guard.onRoom(() => this.#tryOrFail(() => this.#handler?.onWritable()));
    return false;
  }

  run(identify: Identify, serve: Serve<Request, Response>): void {
    const call = this.#call;
    this.#environment.metrics.streamOpened(this.#method);
    // grpc-js reports the end of a stream by one or more of these events.
    call.on("cancelled", () => this.#finish("ABORTED"));
    call.on("error", () => this.#finish("INTERNAL"));
    call.on("close", () => this.#finish("ABORTED"));
    this.#tryOrFail(() => {
      // Messages wait in grpc-js until `#serve` listens for them.
      Promise.resolve(identify(call)).then(
        (principal) => this.#serve(principal, serve),
        (error: unknown) => this.fail(error),
      );
    });
  }

  #serve(principal: Principal, serve: Serve<Request, Response>): void {
    const call = this.#call;
    this.#principal = principal;
    this.#tryOrFail(() => {
      this.#handler = serve(this);
    });
    if (this.#isOver) return;
    call.on("data", (message: Buffer) => {
      this.#tryOrFail(() => this.#receive(message));
    });
    call.on("end", () => this.#tryOrFail(() => this.#handler?.onEnd()));
    this.#unregister = this.#environment.calls.add({
      connection: this.#guard.connection,
      end: (reason) => this.drain(reason),
    });
    // A listener that is stopping ends the stream while it is registered.
    if (this.#isOver) this.#unregister();
  }

  write(response: Input<Response>, onReleased?: () => void): void {
    this.#writer.write(response, onReleased);
  }

  setReading(isReading: boolean): void {
    this.#guard.gate.set(isReading);
  }

  setHeldBytes(bytes: number): boolean {
    return this.#guard.setStateBytes(bytes);
  }

  end(): void {
    if (this.#drainReason !== undefined) {
      this.fail(this.#drainReason);
      return;
    }
    if (!this.#finish("OK")) return;
    this.#call.end();
  }

  fail(error: unknown): void {
    const { reason, code } = failure(this.#environment, this.#method, error);
    if (!this.#finish(code)) return;
    // Emitting an error is how grpc-js ends a stream with a status; the "error" listener in `run`
    // receives it too.
    this.#call.emit("error", toCallStatus(reason));
  }

  /**
   * Treats the stream as if the client had ended its side: started work is answered and nothing new
   * is accepted.
   */
  drain(reason: CodedError): void {
    this.#drainReason ??= reason;
    this.setReading(false);
    this.#tryOrFail(() => this.#handler?.onEnd());
  }

  #receive(message: Buffer): void {
    if (this.#isOver) return;
    // The method's path decides the type of its requests.
    this.#handler?.onMessage(decodeGrpcRequest(this.#method, message).request as Request);
  }

  /** Runs the handler's code. An exception ends the stream and never the process. */
  #tryOrFail(task: () => void): void {
    if (this.#isOver) return;
    try {
      task();
    } catch (error) {
      this.fail(error);
    }
  }

  /** Cleans up once. Returns false when the stream had ended already. */
  #finish(code: ErrorCode | "OK"): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    this.#unregister();
    this.#writer.close();
    this.#environment.metrics.streamClosed(this.#method, code);
    this.#handler?.onClose();
    this.#guard.setStateBytes(0);
    // A paused read would keep the call's buffers; grpc-js discards anything read after the end.
    this.setReading(true);
    return true;
  }
}
