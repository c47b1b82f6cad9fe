import type { FinishedImport, SourceQueue } from "@stratalog/kafka-import";
import { formatCounted } from "../output/figures.ts";

/** A heading with indented lines, or nothing if there are no lines. */
export function section(heading: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [[heading, ...lines].join("\n  ")];
}

/** Says what becomes of each queue on the imported topics. */
export function queueSections(queues: readonly SourceQueue[]): readonly string[] {
  return [
    ...section(
      "Queues (Kafka's share groups) that the finish step creates (all their jobs must be finished by then):",
      queues.filter(({ isExcluded }) => !isExcluded).map(queueLine),
    ),
    ...section(
      "warning: these queues are left behind. If you create one here, it runs either every record of its\n" +
        "topic as a job, including the finished ones, or with `from: latest` none of them.",
      queues.filter(({ isExcluded }) => isExcluded).map(queueLine),
    ),
  ];
}

function queueLine({ name, topic, unfinishedCount }: SourceQueue): string {
  const place = topic === undefined ? "" : ` on topic ${topic}`;
  const jobs =
    unfinishedCount === undefined ? "" : `: ${formatCounted(unfinishedCount, "unfinished job")}`;
  return `queue ${name}${place}${jobs}`;
}

/** What the operator must still do before the clients start. Empty if they can start now. */
export function remainingSteps(finished: FinishedImport): readonly string[] {
  const { queues, excludedQueues, isFromStratalog, unrecognizedCopies } = finished;
  return [
    ...queueSections(excludedQueues),
    ...section(
      "These queues have default settings and no schedules, because Kafka's protocol does not carry those.\n" +
        "Before the clients start, apply the source's `strata export`. Delete a queue with orderBy, unique\n" +
        "or fairBy first, and give it `from: latest` in the file.",
      queues.filter(({ isNew }) => isNew && isFromStratalog).map(({ name }) => name),
    ),
    ...section(
      "warning: this cluster has not noted where these topics come from.\n" +
        "Before a projection on them starts here, set the origin of its stored positions to null, as in\n" +
        "`UPDATE stratalog_offsets SET origin = NULL WHERE topic = '...'`. It then needs no rebuild,\n" +
        "unless it has applied records in the source after this import.",
      unrecognizedCopies,
    ),
  ];
}
