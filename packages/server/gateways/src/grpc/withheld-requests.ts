import { promisify } from "node:util";
import { gunzip, inflate } from "node:zlib";
import { type StatusObject, status } from "@grpc/grpc-js";
import { MESSAGE_PREFIX_BYTES, SMALL_REQUEST_BYTES } from "@stratalog/protocol";

/** The status with which a call ends. */
export type CallRefusal = Pick<StatusObject, "code" | "details"> & Partial<StatusObject>;

const EMPTY_MESSAGE = Buffer.alloc(MESSAGE_PREFIX_BYTES);
const DECOMPRESSORS = new Map([
  ["gzip", promisify(gunzip)],
  ["deflate", promisify(inflate)],
]);

interface WithheldOptions {
  /** The call's `grpc-encoding`. */
  readonly encoding: string;
  readonly messageBytes: number;
  /** Why the caller may send only small requests. Undefined: there is nothing to check. */
  readonly refuseLarge: (() => Promise<CallRefusal | undefined>) | undefined;
}

/**
 * Keeps the large and the compressed requests of one call from grpc-js, which would decompress and
 * decode all of them as they arrive, before any check. It gets an empty message in place of each,
 * and the real one is opened when the call reads that.
 */
export class WithheldRequests {
  readonly #options: WithheldOptions;
  /** One entry for each unread request; undefined for one that grpc-js has itself. */
  readonly #unread: (Buffer | undefined)[] = [];

  constructor(options: WithheldOptions) {
    this.#options = options;
  }

  /** Takes a request with its prefix, and returns what grpc-js gets. */
  add(framed: Buffer): Buffer {
    const { encoding, refuseLarge } = this.#options;
    // grpc-js refuses the other encodings.
    const isWithheld = isCompressed(framed)
      ? DECOMPRESSORS.has(encoding)
      : refuseLarge !== undefined && framed.length > MESSAGE_PREFIX_BYTES + SMALL_REQUEST_BYTES;
    this.#unread.push(isWithheld ? framed : undefined);
    return isWithheld ? EMPTY_MESSAGE : framed;
  }

  /** Opens the next request, if it was withheld. Rejects if it cannot be decompressed. */
  next(): Promise<Buffer | CallRefusal> | undefined {
    const framed = this.#unread.shift();
    return framed && this.#open(framed);
  }

  async #open(framed: Buffer): Promise<Buffer | CallRefusal> {
    const { refuseLarge, messageBytes } = this.#options;
    if (refuseLarge !== undefined) {
      const small = await this.#bodyWithin(framed, Math.min(SMALL_REQUEST_BYTES, messageBytes));
      const outcome = small ?? (await refuseLarge());
      if (outcome !== undefined) return outcome;
    }
    const body = await this.#bodyWithin(framed, messageBytes);
    const details = `Received message that decompresses to a size larger than ${messageBytes}`;
    return body ?? { code: status.RESOURCE_EXHAUSTED, details };
  }

  /** The uncompressed request; undefined if it is larger than `maxBytes`. */
  async #bodyWithin(framed: Buffer, maxBytes: number): Promise<Buffer | undefined> {
    const body = framed.subarray(MESSAGE_PREFIX_BYTES);
    const decompress = isCompressed(framed) && DECOMPRESSORS.get(this.#options.encoding);
    if (!decompress) return body.length <= maxBytes ? body : undefined;
    try {
      return await decompress(body, { maxOutputLength: maxBytes });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE") return undefined;
      throw error;
    }
  }
}

function isCompressed(framed: Buffer): boolean {
  return framed[0] === 1;
}
