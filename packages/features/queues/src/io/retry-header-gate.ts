import { RefusalLog } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import { ATTEMPTS_HEADER, BACKOFF_HEADER } from "@stratalog/record-batch";
import { scanPlainBatch, type ScanRequest, type ScanResult } from "../core/batch-scan.ts";
import type { QueueDraft } from "../core/queue-draft.ts";

/** How long a raised feature level may take to reach the leader after a producer has seen it. */
export const LEVEL_LAG_MS = 1_000;
const IGNORED = `${ATTEMPTS_HEADER} and ${BACKOFF_HEADER} have no effect below feature level 4`;

/**
 * Applies the headers for a job's own retries only from feature level 4 on. Below it they are
 * ordinary headers, as they are for a leader that runs 0.3.0.
 */
export class RetryHeaderGate {
  readonly #partition: PartContext["state"];
  readonly #draft: QueueDraft;
  readonly #log: RefusalLog;
  /** One wait covers all records that exist when it begins. */
  #waitedTo = 0;

  constructor({ state, logger, clock }: PartContext, draft: QueueDraft) {
    this.#partition = state;
    this.#draft = draft;
    this.#log = new RefusalLog(logger, clock);
  }

  /** Returns undefined if the batch must be scanned again after `LEVEL_LAG_MS`. */
  scan(batch: Uint8Array, request: ScanRequest): ScanResult | undefined {
    const draft = this.#draft;
    const result = scanPlainBatch(batch, request);
    if (draft.allowsExtendedFormat || draft.set.usesExtendedFormat) return result;
    if (!result.found.some(({ retry, failure }) => retry ?? failure)) return result;
    const offset = result.found.findLast(({ retry }) => retry !== undefined)?.offset;
    if (offset !== undefined) {
      if (offset >= this.#waitedTo) {
        this.#waitedTo = this.#partition.highWatermark;
        return undefined;
      }
      const fields = { partition: this.#partition.name, queue: draft.definition.name, offset };
      this.#log.warn(IGNORED, fields, IGNORED);
    }
    return scanPlainBatch(batch, { ...request, ignoresRetry: true });
  }
}
