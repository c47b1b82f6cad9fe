import { CodedError } from "@stratalog/base";
import type { FetchResult, PartitionReadRequest, PartitionService } from "@stratalog/partition";
import {
  type Compression,
  compressionTypeOf,
  type DenseBatches,
  endOffsetOf,
  isSparse,
  someBatch,
} from "@stratalog/record-batch";
import type { BatchRecoder } from "../ports/batch-recoder.ts";
import type { ServiceMetrics } from "../ports/service-metrics.ts";
import { abortedBelow } from "./aborted-below.ts";

/** A read for a client that may not know every codec. */
export interface RecodedRead extends PartitionReadRequest {
  /** Codecs that the client knows. */
  readonly compressions: readonly Compression[];
  /** Whether the client needs a record at each offset of a batch. */
  readonly needsDenseBatches?: boolean;
  /** A recoded batch is sent uncompressed up to this size of its records, and in gzip above it. */
  readonly plainBytesMax: number;
  /** Aborts when the client is gone: its waiting read is then skipped. */
  readonly signal: AbortSignal;
}

/** Most reads that may wait to be recoded. Each takes milliseconds, so more would wait seconds. */
const WAITING_MAX = 1_000;

/**
 * Reads partitions for clients that do not know every codec, or sparse batches. A read that the
 * client knows passes unchanged. Other reads are recoded one at a time on the whole broker, which
 * bounds memory: a waiting read releases its batches, and reads them again when it is next. Rejects
 * with THROTTLED when too many wait.
 */
export class RecodedReads {
  readonly #recoder: BatchRecoder;
  readonly #metrics: ServiceMetrics;
  #lastRead: Promise<unknown> = Promise.resolve();
  #waitingCount = 0;

  constructor(metrics: ServiceMetrics, recoder: BatchRecoder) {
    this.#recoder = recoder;
    this.#metrics = metrics;
  }

  /** Reads like `replica.read`, and as fast when the client knows the codecs. */
  read(replica: PartitionService, request: RecodedRead): FetchResult | Promise<FetchResult> {
    const result = replica.read(request);
    if (!(result instanceof Promise)) return this.recode(result, replica, request);
    return result.then((late) => this.recode(late, replica, request));
  }

  /**
   * Returns `result` itself when the client knows all its codecs. Otherwise releases it, and queues
   * a new read whose batches are recoded.
   */
  recode(
    result: FetchResult,
    replica: PartitionService,
    request: RecodedRead,
  ): FetchResult | Promise<FetchResult> {
    if (!someBatch(result.batches, (bytes, at) => !isKnown(bytes, at, request))) return result;
    result.release?.();
    if (this.#waitingCount >= WAITING_MAX) {
      const message = "too many clients wait for batches in codecs that they do not know; retry";
      return Promise.reject(new CodedError("THROTTLED", message));
    }
    this.#waitingCount++;
    const reading = this.#lastRead.then(async () => {
      this.#waitingCount--;
      if (request.signal.aborted) throw new CodedError("ABORTED", "the client has disconnected");
      return this.#recodeAll(await replica.read({ ...request, mayJoin: false }), request);
    });
    this.#lastRead = reading.catch(() => {});
    return reading;
  }

  async #recodeAll(result: FetchResult, request: RecodedRead): Promise<FetchResult> {
    const batches: Uint8Array[] = [];
    let bytes = 0;
    for (const batch of result.batches) {
      const readable = await this.#readable(batch, request);
      for (const each of readable.batches) {
        batches.push(each);
        bytes += each.length;
      }
      const { nextOffset } = readable;
      // Recoding can enlarge batches, so fewer may fit in `maxBytes` than were read.
      if (bytes < request.maxBytes && nextOffset >= endOffsetOf(batch, 0)) continue;
      const hasMore = result.hasMore || nextOffset < result.nextOffset;
      const abortedCount = abortedBelow(result, nextOffset);
      return { ...result, batches, bytes, nextOffset, abortedCount, hasMore };
    }
    return { ...result, batches, bytes };
  }

  async #readable(batch: Uint8Array, request: RecodedRead): Promise<DenseBatches> {
    const { offset: fromOffset, plainBytesMax } = request;
    const nextOffset = endOffsetOf(batch, 0);
    if (isKnown(batch, 0, request)) return { batches: [batch], nextOffset };
    this.#metrics.recoded();
    if (isTooSparse(batch, 0, request)) {
      return await this.#recoder.makeDense(batch, { fromOffset, plainBytesMax });
    }
    return { batches: [await this.#recoder.recode(batch, plainBytesMax)], nextOffset };
  }
}

function isTooSparse(bytes: Uint8Array, position: number, request: RecodedRead): boolean {
  return request.needsDenseBatches === true && isSparse(bytes, position);
}

function isKnown(bytes: Uint8Array, position: number, request: RecodedRead): boolean {
  if (isTooSparse(bytes, position, request)) return false;
  const compression = compressionTypeOf(bytes, position);
  return compression === undefined || request.compressions.includes(compression);
}
