import { connect, isIP, type Socket } from "node:net";
import { connect as connectTls, type SecureContext, TLSSocket } from "node:tls";
import type { CodedError } from "@stratalog/base";
import { importError } from "../core/import-error.ts";

/** Where a broker listens. */
export interface KafkaAddress {
  readonly host: string;
  readonly port: number;
}

/** Encryption of a connection. */
export interface SocketTls {
  readonly secureContext: SecureContext;
  /** The name in certificates. Default: the host. */
  readonly serverName: string | undefined;
}

const LENGTH_BYTES = 4;
/** Kafka's own limit of a request, and so of a batch, is 100 MiB by default. */
const FRAME_BYTES_MAX = 128 * 1024 * 1024;
const SILENCE_MS_MAX = 30_000;

/** Sends length-prefixed frames, and pairs them with their responses, which arrive in order. */
export class FrameSocket {
  /** "host:port". */
  readonly label: string;
  readonly #socket: Socket;
  readonly #waiting: PromiseWithResolvers<Uint8Array>[] = [];
  readonly #length = Buffer.alloc(LENGTH_BYTES);
  /** The buffer that incoming bytes go to: `#length` or a frame. */
  #part = this.#length;
  #partBytes = 0;
  #failure: CodedError | undefined;

  constructor({ host, port }: KafkaAddress, tls: SocketTls | undefined) {
    this.label = `${host.includes(":") ? `[${host}]` : host}:${port}`;
    const servername = tls?.serverName ?? (isIP(host) === 0 ? host : undefined);
    const endpoint = { host, port, timeout: SILENCE_MS_MAX };
    const socket =
      tls === undefined
        ? connect(endpoint)
        : connectTls({
            ...endpoint,
            secureContext: tls.secureContext,
            ...(servername !== undefined && { servername }),
          });
    this.#socket = socket.setNoDelay(true);
    socket.on("data", (chunk: Buffer) => this.#read(chunk));
    socket.on("timeout", () => this.#lose(`has been silent for ${SILENCE_MS_MAX / 1_000} s`));
    socket.on("close", () => this.#lose("has closed the connection"));
    socket.on("error", (error) => {
      if (socket instanceof TLSSocket && socket.authorizationError) {
        const message = `the certificate of the source at ${this.label} is not trusted`;
        this.close(importError("AUTHENTICATION_FAILED", `${message}: ${error.message}`, error));
      }
      this.#lose(`cannot be reached: ${reasonOf(error)}`);
    });
  }

  get isOpen(): boolean {
    return this.#failure === undefined;
  }

  /** Sends one frame, and resolves to the frame that answers it. */
  exchange(pieces: readonly Uint8Array[]): Promise<Uint8Array> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const frame = Buffer.concat([Buffer.alloc(LENGTH_BYTES), ...pieces]);
    frame.writeInt32BE(frame.length - LENGTH_BYTES);
    this.#socket.write(frame);
    const answer = Promise.withResolvers<Uint8Array>();
    this.#waiting.push(answer);
    return answer.promise;
  }

  /** Ends the connection. Open and later exchanges reject with the first reason. */
  close(reason: CodedError): void {
    this.#failure ??= reason;
    this.#socket.destroy();
    for (const answer of this.#waiting.splice(0)) answer.reject(this.#failure);
  }

  #lose(problem: string): void {
    this.close(importError("BROKER_NOT_AVAILABLE", `the source at ${this.label} ${problem}`));
  }

  #read(chunk: Buffer): void {
    for (let position = 0; position < chunk.length && this.isOpen;) {
      const copiedBytes = chunk.copy(this.#part, this.#partBytes, position);
      position += copiedBytes;
      this.#partBytes += copiedBytes;
      if (this.#partBytes < this.#part.length) return;
      this.#partBytes = 0;
      if (this.#part === this.#length) {
        this.#beginFrame(this.#length.readInt32BE());
      } else {
        this.#waiting.shift()?.resolve(this.#part);
        this.#part = this.#length;
      }
    }
  }

  #beginFrame(sizeBytes: number): void {
    if (sizeBytes > 0 && sizeBytes <= FRAME_BYTES_MAX && this.#waiting.length > 0) {
      this.#part = Buffer.allocUnsafeSlow(sizeBytes);
    } else {
      this.#lose("does not answer in Kafka's protocol");
    }
  }
}

/**
 * Picks a readable reason. OpenSSL's message lists its source files, and Node's is empty when
 * several addresses have failed.
 */
function reasonOf(error: Error & { readonly reason?: string; readonly code?: string }): string {
  return error.reason ?? (error.message || (error.code ?? "no reason given"));
}
