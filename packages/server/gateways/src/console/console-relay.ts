import { setImmediate as nextTurn } from "node:timers/promises";
import { identityShape } from "@stratalog/access";
import {
  type BrokerId,
  brokerId,
  CodedError,
  decodeJson,
  type Logger,
  shape,
} from "@stratalog/base";
import { decodeGrpcRequest, invalidRequest } from "@stratalog/protocol";
import type { Principal } from "@stratalog/services";
import { type ContractMethods, contractMethods } from "../grpc/methods/contract-methods.ts";
import type { Answer, MethodEnvironment } from "../grpc/methods/method.ts";
import type { ConsoleCall } from "./call-target.ts";
import { consoleMethod } from "./console-methods.ts";
import { joinEnvelope, splitEnvelope } from "./envelope.ts";

/** The services of this broker and its line to the others. */
export interface ConsoleRelayOptions extends MethodEnvironment {
  readonly logger: Logger;
  /** Passes a message to `answerPeer` of another broker. */
  readonly send: (peer: BrokerId, message: Uint8Array, timeoutMs: number) => Promise<Uint8Array>;
}

/** A response of this size describes about a thousand partitions. */
const LARGE_BYTES = 32 * 1024;

const HEAD = shape.object({
  method: shape.text,
  timeoutMs: shape.integer(1),
  identity: identityShape,
  peer: shape.text,
  listener: shape.text,
});

/**
 * Answers the console's calls by the methods that gRPC uses, on this broker or on another one. A
 * relayed call carries its caller's identity and address, but no token. The answering broker checks
 * that identity against its own users and rights.
 */
export class ConsoleRelay {
  readonly #options: ConsoleRelayOptions;
  readonly #methods: ContractMethods;

  constructor(options: ConsoleRelayOptions) {
    this.#options = options;
    this.#methods = contractMethods(options);
  }

  /** The `CallTarget` of a principal. */
  async call(
    principal: Principal,
    broker: number | undefined,
    call: ConsoleCall,
  ): Promise<unknown> {
    const { services, send } = this.#options;
    const { method, request, timeoutMs } = call;
    if (broker === undefined || broker === services.brokerId) {
      const response = await this.#answer(principal, call);
      // Turning a response into JSON takes as long as making it, so heartbeats pass in between.
      if (response.length >= LARGE_BYTES) await nextTurn();
      return method.codec.responseDeserialize(response);
    }
    const { user, credential, peer, listener } = principal;
    const head = { method: method.name, timeoutMs, identity: { user, credential }, peer, listener };
    const message = joinEnvelope(head, [request]);
    const { buffer, byteOffset, length } = await send(brokerId(broker), message, timeoutMs);
    return method.codec.responseDeserialize(Buffer.from(buffer, byteOffset, length));
  }

  /** Answers a call that another broker relays. */
  async answerPeer(from: BrokerId, message: Uint8Array): Promise<Uint8Array> {
    // The peer port also takes calls of brokers that have yet to join.
    if (!this.#options.services.metadata.image.brokers.has(from)) {
      throw new CodedError("UNKNOWN_BROKER", `broker ${from} is not registered and may not relay`);
    }
    const { head, body: request } = splitEnvelope(message);
    const decoded = decodeJson(head, HEAD);
    if (!decoded.ok) throw invalidRequest(`a relayed call is malformed: ${decoded.reason}`);
    const { method, timeoutMs, identity, peer, listener } = decoded.value;
    const call = { method: consoleMethod(method), request, timeoutMs };
    return await this.#answer({ ...identity, peer, listener }, call);
  }

  async #answer(
    principal: Principal,
    { method, request, timeoutMs }: ConsoleCall,
  ): Promise<Buffer> {
    const { service, name, codec } = method;
    const { answer }: { answer: Answer<unknown, unknown> } = Reflect.get(
      this.#methods[service],
      name,
    );
    const call = { principal, timeoutMs, signal: new AbortController().signal };
    try {
      return codec.responseSerialize(
        await answer(decodeGrpcRequest(codec.path, request).request, call),
      );
    } catch (error) {
      if (CodedError.is(error)) throw error;
      this.#options.logger.error({ err: error, method: name }, "a call failed because of a bug");
      throw new CodedError("INTERNAL", "A bug in the broker; its log has the details.");
    }
  }
}
