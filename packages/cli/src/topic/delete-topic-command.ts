import { CodedError } from "@stratalog/base";
import type { Admin, Stratalog } from "@stratalog/client";
import type { Command } from "commander";
import { formatTime } from "../output/figures.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { addDeletion, type ConnectionOptions, type DryRunFlag } from "../shared/client-command.ts";
import { optionalAnswer } from "../shared/optional-answer.ts";
import { queuesOf } from "./describe-topic-command.ts";

interface DeleteOptions extends ConnectionOptions, DryRunFlag {
  readonly now?: boolean;
  readonly id?: string;
}

/** Adds `strata topic delete`. */
export function addDeleteTopic(topic: Command, context: CliContext): void {
  addDeletion<DeleteOptions>(topic, context, {
    what: "topic",
    description:
      "Deletes a topic with all its records and queues. For a day, `strata topic restore` " +
      "can undo that.",
    loss: "all its records and queues",
    example: "strata topic delete clicks",
    run: async (client, name, call, options) => {
      const admin = client.admin();
      const ids =
        options.now === true ? await deletedIds(admin, name, options.id, call.signal) : [];
      for (const topicId of ids) await admin.deleteTopic(name, { ...call, now: true, topicId });
      if (ids.length === 0) await deleteExisting(client, name, options, context);
    },
  })
    .option("--now", "delete at once and for good; also for a topic that is already deleted")
    .option("--id <id>", "only the topic with this id (see `strata topic list --deleted`)")
    .addHelpText(
      "after",
      `  strata topic delete clicks --now --yes

The name is free at once. A deleted topic keeps its disk space, and goes early if the cluster needs
the room.`,
    );
}

/** The deleted topics that `--now` means. It never guesses between them and an existing topic. */
async function deletedIds(
  admin: Admin,
  name: string,
  id: string | undefined,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const ids = (await admin.listDeletedTopics({ prefix: name, signal }))
    .filter((each) => each.name === name && each.topicId === (id ?? each.topicId))
    .map(({ topicId }) => topicId);
  if (ids.length === 0 || id !== undefined) return ids;
  const topics = await admin.listTopics({ prefix: name, signal });
  const existing = topics.find((each) => each.name === name);
  if (existing === undefined) return ids;
  throw new CodedError(
    "INVALID_REQUEST",
    `${name} names both an existing and a deleted topic, so nothing was deleted; add ` +
      `--id ${existing.topicId} for the first, or --id ${ids[0]} for the second`,
  );
}

async function deleteExisting(
  client: Stratalog,
  name: string,
  { now, id, notice, dryRun = false }: DeleteOptions,
  { output, signal }: CliContext,
): Promise<void> {
  const admin = client.admin();
  const choice = { now, ...(id !== undefined && { topicId: id }) };
  const queues = await queuesOf(client, name, signal);
  // A cluster that has not finished its upgrade also deletes for good without --now.
  const preview = await optionalAnswer(
    (call) => admin.deleteTopic(name, { ...choice, ...call, dryRun: true }),
    signal,
  );
  const { topicDeletionNotice } = await import("../archive/deletion-notice.ts");
  const isFinal = preview.value?.restorableUntil === undefined;
  const archive = isFinal ? await topicDeletionNotice(admin, name, signal) : {};
  if (archive.warning !== undefined) output.note(archive.warning);
  const { restorableUntil } = await admin.deleteTopic(name, { ...choice, signal, dryRun });
  notice?.show();
  const verb = dryRun ? "would be" : "is";
  for (const queue of queues) output.note(`its queue ${queue} ${verb} deleted too`);
  if (restorableUntil === undefined) {
    return output.note(archive.outcome ?? `the deletion ${verb} final`);
  }
  const effect = dryRun ? "would bring" : "brings";
  const until = formatTime(restorableUntil);
  output.note(`until ${until}, \`strata topic restore ${name}\` ${effect} it back`);
}
