import { consumerName, type RestoreReport } from "@stratalog/broker";

type Consumer = RestoreReport["consumers"][number];

/** What the plan of a restore says of the groups and queues. */
export function resumptionNotes(report: RestoreReport): readonly string[] {
  const { consumers, laggingTopics } = report;
  const from = (kind: Consumer["from"]) => consumers.filter((one) => one.from === kind);
  const kept = from("newest");
  const isRepeating = from("verified").some(({ repeatedCount }) => repeatedCount > 0);
  const downstream = consumers.filter(({ repeats }) => repeats === "possible");
  const notes = [
    ...consumers.flatMap((one) => [...notesOf(one), ...pipelineNotesOf(one)]),
    downstream.length > 0 &&
      `if that work writes to their topics, these repeat results too: ${namesOf(downstream)}`,
    isRepeating &&
      laggingTopics.length > 0 &&
      `work is repeated because the last records of ${laggingTopics.join(", ")} were not ` +
        "archived. If a group or queue writes to no topic, --keep-newest NAME avoids that",
    kept.length > 0 && `work whose output is lost is skipped, as you chose, by ${namesOf(kept)}`,
  ];
  return notes.filter((note) => note !== false);
}

function notesOf(consumer: Consumer): readonly (string | false)[] {
  const { kind, pendingCount, repeatedCount, deletedCount, isTransactional = false } = consumer;
  const name = consumerName(consumer);
  const verb = kind === "queue" ? "run" : "be read";
  const counted = (count: number) => countText(consumer, count);
  const otherCount = pendingCount - repeatedCount;
  // Work that was finished after the newest backup looks like work that was never begun.
  const work =
    repeatedCount === 0 && otherCount > 0
      ? `${counted(otherCount)} will ${verb}, possibly again`
      : `${counted(repeatedCount)} will ${verb} again` +
        (otherCount > 0 ? `, and ${otherCount} more possibly for the first time` : "");
  return [
    (kind === "queue" || pendingCount > 0) && `${name}: ${work}`,
    isTransactional &&
      pendingCount > 0 &&
      `${name} uses transactions: if some results of those records were restored, they will ` +
        "exist twice",
    deletedCount > 0 &&
      `${name} skips ${counted(deletedCount)} that the topic had deleted, although the output ` +
        "may be lost",
  ];
}

/** The risks that remain for a group or queue even if it has nothing to read again. */
function pipelineNotesOf(consumer: Consumer): readonly (string | false)[] {
  const {
    lostCount = 0,
    uncommittedCount = 0,
    repeatsAfter = [],
    unverifiedTopics = [],
  } = consumer;
  const name = consumerName(consumer);
  return [
    repeatsAfter.length > 0 &&
      `${name} may repeat results, because it reads what is written again by ` +
        repeatsAfter.map((group) => `group ${group}`).join(", "),
    lostCount > 0 &&
      `${name} had finished ${countText(consumer, lostCount)} that the restore lacks, and repeats ` +
        "its results for those that are sent again",
    uncommittedCount > 0 &&
      `${name} has no offset for ${countText(consumer, uncommittedCount)}, and may repeat or ` +
        `skip work there. To skip none, add --rewind ${consumer.name}`,
    unverifiedTopics.length > 0 &&
      `${name} does not repeat the transactions that were restored. If its handler also writes to ` +
        `${unverifiedTopics.join(", ")} outside them, add --rewind ${consumer.name}`,
  ];
}

function countText({ kind }: Consumer, count: number): string {
  return `${count} ${kind === "queue" ? "job" : "record"}${count === 1 ? "" : "s"}`;
}

function namesOf(consumers: readonly Consumer[]): string {
  return consumers.map(consumerName).join(", ");
}
