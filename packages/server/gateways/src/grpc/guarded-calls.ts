import { Readable } from "node:stream";
import {
  type Metadata,
  ServerInterceptingCall,
  type ServerInterceptor,
  status,
} from "@grpc/grpc-js";
import { type Clock, type Logger, messageOf } from "@stratalog/base";
import { reuseReads } from "@stratalog/protocol";
import { CallGuard } from "../sockets/call-guard.ts";
import type { CallMemory } from "../sockets/call-memory.ts";
import { CONSUME_PATH, tryWriteUncopied } from "./batch-messages.ts";
import { type CallStream, encodingOf, streamOf, tryReplaceDecoder } from "./grpc-internals.ts";
import { RequestDecoder } from "./request-decoder.ts";
import { type CallRefusal, WithheldRequests } from "./withheld-requests.ts";

/** HTTP/2 error code for excessive load. */
const ENHANCE_YOUR_CALM = 11;

/** Why the caller with this metadata may not send a large request; undefined if it may. */
export type LargeRequestCheck = (metadata: Metadata) => Promise<CallRefusal | undefined>;

type Call = Parameters<ServerInterceptor>[1];
type Responder = ConstructorParameters<typeof ServerInterceptingCall>[1];

/** A call whose reads can be paused and whose messages are counted until they are sent. */
class GuardedCall extends ServerInterceptingCall {
  readonly #guard: CallGuard;
  readonly #stream: CallStream | undefined;
  #mayWriteUncopied: boolean;

  constructor(
    call: Call,
    deps: {
      readonly guard: CallGuard;
      readonly stream: CallStream | undefined;
      readonly responder: Responder;
      readonly path: string;
    },
  ) {
    super(call, deps.responder);
    this.#guard = deps.guard;
    this.#stream = deps.stream;
    this.#mayWriteUncopied = deps.path === CONSUME_PATH;
  }

  override startRead(): void {
    this.#guard.gate.pass(() => super.startRead());
  }

  // The library's own type of a message.
  // oxlint-disable-next-line typescript/no-explicit-any
  override sendMessage(message: any, callback: () => void): void {
    const stream = this.#stream;
    if (stream === undefined) {
      super.sendMessage(message, callback);
      return;
    }
    // grpc-js encodes the message, so its size is measured as the growth of the stream's buffer.
    const beforeBytes = stream.writableLength;
    let bytes = 0;
    const onWritten = (): void => {
      this.#guard.removeAnswer(bytes);
      callback();
    };
    const isWritten = this.#mayWriteUncopied && tryWriteUncopied(stream, message, onWritten);
    if (!isWritten) super.sendMessage(message, onWritten);
    bytes = Math.max(0, stream.writableLength - beforeBytes);
    // If grpc-js holds a message back, one that is written past it would arrive first.
    if (bytes === 0) this.#mayWriteUncopied = false;
    this.#guard.addAnswer(bytes);
  }
}

/**
 * Gives each call a guard, which counts its memory and can pause its reads. A handler finds the
 * guard by the call's metadata, the one object that interceptor and handler share.
 */
export class GuardedCalls {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #reported = new Set<string>();
  readonly #memory: CallMemory;
  readonly #messageBytes: number;
  readonly #checkOf: (path: string) => LargeRequestCheck | undefined;
  readonly #guards = new WeakMap<Metadata, CallGuard>();

  constructor(options: {
    readonly clock: Clock;
    readonly logger: Logger;
    readonly memory: CallMemory;
    readonly messageBytes: number;
    readonly checkOf: (path: string) => LargeRequestCheck | undefined;
  }) {
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#memory = options.memory;
    this.#messageBytes = options.messageBytes;
    this.#checkOf = options.checkOf;
  }

  get memory(): CallMemory {
    return this.#memory;
  }

  /** Creates a guard for every call. */
  readonly interceptor: ServerInterceptor = ({ path, requestStream, requestDeserialize }, call) => {
    const stream = streamOf(call);
    const guard = this.forStream(stream);
    if (stream === undefined) this.#report("hides its streams, so calls fail");
    const [encoding, check] = [encodingOf(call), this.#checkOf(path)];
    let headers: Metadata;
    const refuseLarge = check && (() => check(headers));
    const withheld = new WithheldRequests({
      encoding,
      messageBytes: this.#messageBytes,
      refuseLarge,
    });
    const decoder = new RequestDecoder(guard, this.#messageBytes, () => {
      if (encoding !== "identity") return;
      throw failFraming(call, "a request is marked as compressed, but grpc-encoding is missing");
    });
    tryReplaceDecoder(call, {
      write: (bytes) => decoder.write(bytes).map((one) => withheld.add(one)),
    });
    // The decoder of grpc-js keeps the chunks that it gets, and reused reads would overwrite them.
    if (requestStream && stream instanceof Readable) {
      reuseReads(stream, (sizeBytes) => decoder.totalBytes === sizeBytes);
    }
    const responder: Responder = {
      start: (next) => {
        next({
          onReceiveMetadata: (metadata, pass) => {
            this.#guards.set(metadata, guard);
            headers = metadata;
            pass(metadata);
          },
          onReceiveMessage: (message, pass) => {
            if (decoder.totalBytes === 0) this.#report("hides the memory of incomplete requests");
            const opening = withheld.next();
            if (opening === undefined) return pass(message);
            opening
              .then((body) =>
                Buffer.isBuffer(body) ? pass(requestDeserialize(body)) : call.sendStatus(body),
              )
              .catch((error: unknown) =>
                failFraming(call, `cannot read a request: ${messageOf(error)}`),
              );
          },
          onReceiveHalfClose: (pass) => {
            if (decoder.isInsideRequest) failFraming(call, "the call ended inside a request");
            else pass();
          },
        });
      },
    };
    return new GuardedCall(call, { guard, stream, responder, path });
  };

  /** The guard of the call with this metadata. An unknown call gets a guard without a stream. */
  of(metadata: Metadata): CallGuard {
    return this.#guards.get(metadata) ?? this.forStream(undefined);
  }

  #report(problem: string): void {
    if (this.#reported.has(problem)) return;
    this.#reported.add(problem);
    const advice = "install the version that Stratalog depends on";
    this.#logger.warn({}, `this version of grpc-js ${problem}: ${advice}`);
  }

  /** A new guard, which is released when its stream closes. */
  forStream(stream: CallStream | undefined): CallGuard {
    const guard = new CallGuard({
      clock: this.#clock,
      total: this.#memory.total,
      connection: this.#memory.ofConnection(stream?.session ?? {}),
      connectionKey: stream?.session,
      reset: () => stream?.close(ENHANCE_YOUR_CALM),
    });
    if (stream === undefined) return guard;
    this.#memory.add(guard);
    stream.once("close", () => {
      this.#memory.delete(guard);
      guard.close();
    });
    return guard;
  }
}

/**
 * Ends a call that breaks gRPC's framing, which grpc-js lets pass, with the specified status. It
 * has no error code of ours, whose INTERNAL would mean a fault of the broker.
 */
function failFraming(call: Call, details: string): Error {
  call.sendStatus({ code: status.INTERNAL, details });
  return new Error(details);
}
