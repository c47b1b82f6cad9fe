import type { ToolResult } from "./tool-runner.ts";

/** What may differ between two clusters in any line: ids, places, sizes and times. */
const MASKS: readonly (readonly [RegExp, string])[] = [
  [/TopicId: \S+/, "TopicId: *"],
  [/127\.0\.0\.1:\d+ */, "HOST:PORT "],
  [/"size":\d+/g, '"size":*'],
  [/"logDir":"[^"]*"/, '"logDir":*'],
  [/"log_dirs":\[[^\]]*\]/, '"log_dirs":*'],
  // Which replicas may lead after a loss of all is known here from Raft alone.
  [/\tElr:.*/, ""],
  // Kafka sets this for every topic of a new cluster.
  [/min\.insync\.replicas=1,?/, ""],
  // Defaults of the brokers, which are not the topic's.
  [/synonyms=.*/, ""],
  [/--bootstrap-server \S+/, ""],
  // The tables of transactions: producer id, and when and for how long one is open.
  [/ +\t/g, "\t"],
  [/(?<=^(?:paid\t1|1\tpaid)\t)\d+/, "ID"],
  [/\t\d{13}\t\d+\t/, "\tTIMES\t"],
];

/** Lines of a program's log, of a stack trace, and of a producer's progress. */
const NOISE = /^\s+at |^\s*\.\.\. |^\d\d:\d\d:\d\d|^\[?SLF4J|^WARNING: A|^{"timestamp"|^\s*$/;

/**
 * The output of a tool without what may differ. Of errors only the beginning stays, because their
 * texts are the server's.
 */
export function comparable({ status, output }: ToolResult): string {
  const lines = output.split("\n").flatMap((line) => {
    if (NOISE.test(line)) return [];
    const masked = MASKS.reduce((text, [pattern, mask]) => text.replace(pattern, mask), line);
    return [masked.replace(/(^Error while executing [a-z ]*|^Caused by|^\S+Exception).*/i, "$1")];
  });
  return [`exit ${status}`, ...lines.map((line) => line.trimEnd()).toSorted()].join("\n");
}
