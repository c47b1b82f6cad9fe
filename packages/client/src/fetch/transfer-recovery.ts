import type { Logger } from "@stratalog/base";
import { COPY_BEFORE_TRANSFER } from "../core/transferred-bytes.ts";
import { warnOnce } from "../runtime/warn-once.ts";
import type { Feed } from "./feed.ts";

const WARNING =
  "the ArrayBuffer of a record's bytes was transferred, but it held other records too. The reader " +
  `fetches those again, and copies each record from now on: ${COPY_BEFORE_TRANSFER}`;

/**
 * Repairs a reader after `postMessage(value, [value.buffer])`. That call detaches the buffer of a
 * whole message from a broker, which may hold the next records of several partitions.
 */
export class TransferRecovery {
  /** Views stop at the first transfer, or each further record would cost another fetch. */
  mayLend = true;
  readonly #refetch: (feed: Feed, offset: number) => void;
  readonly #logger: Logger;

  constructor(refetch: (feed: Feed, offset: number) => void, logger: Logger) {
    this.#refetch = refetch;
    this.#logger = logger;
  }

  /** Fetches the records of a feed again from an offset on. */
  refetch(feed: Feed, offset: number): void {
    this.mayLend = false;
    warnOnce(this.#logger, { topic: feed.topic }, WARNING);
    this.#refetch(feed, offset);
  }
}
