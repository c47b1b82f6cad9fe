import { whole } from "./setting-types.ts";

const KIB = 1024;

/** The settings of compaction. What a topic compacts, and when, is a setting of the topic. */
export const cleanerSettings = {
  "log.cleaner.backoff.ms": whole(10, 86_400_000)
    .default(15_000)
    .describe("Pause between two searches for logs that are due for compaction."),
  "log.cleaner.dedupe.buffer.size": whole(KIB, KIB ** 3)
    .default(128 * KIB ** 2)
    .describe(
      "Memory for keys while a log is compacted. A key takes its length and 12 to 23 bytes. " +
        "With more changed keys than fit, the log is read in several rounds.",
    ),
  "log.cleaner.io.max.bytes.per.second": whole(KIB, KIB ** 4)
    .default(KIB ** 4)
    .describe("Upper bound of what compaction reads and writes."),
  "log.cleaner.busy.percent": whole(1, 100)
    .default(90)
    .describe(
      "Share of the time in which compaction works while producers write to this broker. It " +
        "takes a quarter of that while they are held up, and all the time when there are none.",
    ),
};
