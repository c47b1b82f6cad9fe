import { type ImportOptions, ImportSession } from "./import-session.ts";
import { type CopyTotals, TopicCopies } from "./topic-copies.ts";

/** Options of `runKafkaImport`. */
export interface RunImportOptions extends ImportOptions {
  /**
   * Keeps copying new records, partitions and topics until aborted, and retries without a limit.
   */
  readonly follows?: boolean;
}

/** Creates the topics and copies their committed records, from where an earlier run has stopped. */
export function runKafkaImport(options: RunImportOptions): Promise<CopyTotals> {
  const { follows = false, signal } = options;
  const retries = follows ? { retryTimeoutMs: Number.POSITIVE_INFINITY } : {};
  return ImportSession.run({ ...retries, ...options }, async (session) => {
    const copies = new TopicCopies(session);
    await copies.include(session.chosen);
    if (!follows) {
      await copies.catchUp();
      return copies.totals;
    }
    try {
      for (;;) {
        await copies.follow();
        await copies.include(session.chosen);
      }
    } catch (error) {
      if (signal.aborted) return copies.totals;
      throw error;
    }
  });
}
