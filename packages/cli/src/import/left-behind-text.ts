import type { FinishedImport, SourceQueue } from "@stratalog/kafka-import";
import { formatCounted } from "../output/figures.ts";

/** A heading with indented lines, or nothing if there are no lines. */
export function section(heading: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [[heading, ...lines].join("\n  ")];
}

/** Warns of each queue on the imported topics. */
export function queueWarning(queues: readonly SourceQueue[]): readonly string[] {
  return section(
    "warning: queues (Kafka's share groups) are not copied.\n" +
      "A queue that you create here runs every record of its topic as a job, so finished jobs run again.\n" +
      "With `from: latest` it runs none of them, not even the unfinished jobs. To avoid both, let the\n" +
      "source's workers finish all jobs, and create the queue here with `from: latest` after the import.",
    queues.map(({ name, topic, unfinishedCount }) => {
      const place = topic === undefined ? "" : ` on topic ${topic}`;
      const jobs =
        unfinishedCount === undefined
          ? ""
          : `: ${formatCounted(unfinishedCount, "unfinished job")}`;
      return `queue ${name}${place}${jobs}`;
    }),
  );
}

/** What the operator must still do before the clients start. Empty if they can start now. */
export function remainingSteps(finished: FinishedImport): readonly string[] {
  const { queues, unrecognizedCopies, missingSettings } = finished;
  return [
    ...queueWarning(queues),
    ...section(
      "warning: this cluster has not noted where these topics come from.\n" +
        "Before a projection on them starts here, set the origin of its stored positions to null, as in\n" +
        "`UPDATE stratalog_offsets SET origin = NULL WHERE topic = '...'`. It then needs no rebuild,\n" +
        "unless it has applied records in the source after this import.",
      unrecognizedCopies,
    ),
    ...section(
      "The topics still lack settings of the source. Before the clients start, run these commands\n" +
        "against this cluster, in this order:",
      missingSettings.map(({ topic, name, value }) => {
        return `strata topic alter ${topic} --set ${name}=${value}`;
      }),
    ),
  ];
}
