import { CodedError } from "@stratalog/base";
import type { Admin, DeletedTopic } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import { DRY_RUN_NOTE, useClient } from "../shared/client-command.ts";
import { optionalAnswer } from "../shared/optional-answer.ts";
import { formatCounted, formatTime } from "../output/figures.ts";
import type { UndoOptions } from "./restore-topic-options.ts";

/** Runs `strata topic restore` without `--at`. */
export async function undoDeletion(
  name: string,
  options: UndoOptions,
  { output, signal }: CliContext,
): Promise<void> {
  const { id, as, dryRun = false } = options;
  await useClient(options, async (client) => {
    const admin = client.admin();
    const wanted = { name, as, ...(id !== undefined && { topicId: id }) };
    const topic = await admin.undeleteTopic(wanted, { signal, dryRun }).catch((error: unknown) => {
      throw withBackupAdvice(error, name);
    });
    const verb = dryRun ? "would restore" : "restored";
    const renaming = topic.name === name ? "" : ` as ${topic.name}`;
    const { topicId, renamedQueues } = topic;
    output.line(
      options.output === "json"
        ? JSON.stringify({ name: topic.name, topicId, renamedQueues, isExecuted: !dryRun }, null, 2)
        : `${verb} ${name}${renaming}: ${formatCounted(topic.partitions.length, "partition")}`,
    );
    for (const { from, to } of renamedQueues) {
      output.note(`its queue ${from} ${dryRun ? "would be" : "is now"} called ${to}`);
    }
    if (dryRun) return output.note(DRY_RUN_NOTE);
    // A service may have created the topic again, and the latest deletion is then the empty one.
    const [earlier] = id === undefined ? await deletionsOf(admin, name, signal) : [];
    if (earlier === undefined) return;
    output.note(
      `this was the latest deletion of ${name}; for the one of ` +
        `${formatTime(earlier.deletedAt)}, add --id ${earlier.topicId} --as NAME`,
    );
  });
}

/** A backup gives the topic a new id and may lack its newest records, so an undo is better. */
export async function undoAdvice(
  admin: Admin,
  { name, atMs }: { readonly name: string; readonly atMs: number },
  signal: AbortSignal,
): Promise<string | undefined> {
  const deletions = await deletionsOf(admin, name, signal);
  const next = deletions.findLast(({ deletedAt }) => deletedAt.getTime() >= atMs);
  if (next === undefined) return undefined;
  return (
    `the brokers still have ${name} as it was at its deletion: ` +
    `\`strata topic restore ${name} --id ${next.topicId}\` brings it back at once, and keeps its id`
  );
}

/** The latest comes first. These only add advice, so a failure counts as none. */
async function deletionsOf(
  admin: Admin,
  name: string,
  signal: AbortSignal,
): Promise<readonly DeletedTopic[]> {
  const { value = [] } = await optionalAnswer(
    (call) => admin.listDeletedTopics({ ...call, prefix: name }),
    signal,
  );
  return value.filter((each) => each.name === name);
}

function withBackupAdvice(error: unknown, name: string): unknown {
  if (!CodedError.is(error) || error.code !== "UNKNOWN_TOPIC_OR_PARTITION") return error;
  const advice = `From a backup, \`strata topic restore ${name} --at TIME --from URL\` restores it`;
  return new CodedError(error.code, `${error.message}. ${advice}`, { cause: error });
}
