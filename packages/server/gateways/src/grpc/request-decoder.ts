import { CodedError } from "@stratalog/base";
import { GrpcMessages } from "@stratalog/protocol";
import type { CallGuard } from "../sockets/call-guard.ts";
import type { CallDecoder } from "./grpc-internals.ts";

/**
 * Assembles a call's requests in place of the decoder of grpc-js, which keeps the pieces of a
 * request until it is whole, and has no limit for all incomplete requests together.
 *
 * When `write` throws, grpc-js answers RESOURCE_EXHAUSTED but goes on calling it.
 */
export class RequestDecoder implements CallDecoder {
  readonly #guard: CallGuard;
  readonly #messageBytesMax: number;
  readonly #checkCompressed: () => void;
  readonly #complete: Buffer[] = [];
  #totalBytes = 0;
  /** Undefined once the call is refused. */
  #messages: GrpcMessages | undefined = new GrpcMessages({
    admit: (sizeBytes, isCompressed) => {
      if (isCompressed) this.#checkCompressed();
      return this.#admit(sizeBytes);
    },
    onMessage: (framed) => void this.#complete.push(framed),
  });

  /** `checkCompressed` is called for each compressed request, and throws to refuse it. */
  constructor(guard: CallGuard, messageBytesMax: number, checkCompressed = (): void => {}) {
    this.#checkCompressed = checkCompressed;
    this.#guard = guard;
    this.#messageBytesMax = messageBytesMax;
  }

  /** All bytes that this decoder has been given. */
  get totalBytes(): number {
    return this.#totalBytes;
  }

  /** Whether only a part of the latest request has arrived. */
  get isInsideRequest(): boolean {
    return (this.#messages?.receivedBytes ?? 0) > 0;
  }

  write(bytes: Buffer): readonly Buffer[] {
    if (this.#messages === undefined) return [];
    this.#totalBytes += bytes.length;
    try {
      this.#messages.push(bytes);
      const { receivedBytes, reservedBytes } = this.#messages;
      if (this.#guard.setRequestBytes(receivedBytes, reservedBytes))
        return this.#complete.splice(0);
      const message = "incomplete requests have used up the buffer; send less at once";
      throw new CodedError("THROTTLED", message);
    } catch (error) {
      this.#messages = undefined;
      this.#complete.length = 0;
      this.#guard.setRequestBytes(0);
      throw error;
    }
  }

  #admit(sizeBytes: number): "whole" | "in-blocks" {
    if (sizeBytes > this.#messageBytesMax) {
      // Clients read the limit from this wording, which is that of gRPC's libraries.
      const message = `Received message larger than max (${sizeBytes} vs ${this.#messageBytesMax})`;
      throw new CodedError("MESSAGE_TOO_LARGE", message);
    }
    // Announcing a large request costs a client nothing, so it must have sent as much before.
    return sizeBytes <= this.#totalBytes && this.#guard.mayReserve(sizeBytes)
      ? "whole"
      : "in-blocks";
  }
}
