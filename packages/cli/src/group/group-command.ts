import type { GroupLag } from "@stratalog/client";
import type { Command } from "commander";
import {
  addDeletion,
  type FormatOptions,
  printOutput,
  useClient,
  withFormatOptions,
} from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { noteLimitedList } from "../access/list-note.ts";
import { formatCounted } from "../output/figures.ts";
import type { Output } from "../output/output.ts";
import { printHolds } from "../transaction/hold-text.ts";
import { addDeleteOffsets } from "./delete-offsets-command.ts";
import { addResetOffsets } from "./reset-offsets-command.ts";

/** Adds `strata group` with the alias `strata groups`. */
export function addGroupCommand(program: Command, context: CliContext): void {
  const group = program.command("group").alias("groups");
  group.summary("inspect and delete consumer groups; reset or delete their offsets");
  group.description("Shows consumer groups, deletes them, and resets or deletes their offsets.");
  group.addHelpText(
    "after",
    `
Examples:
  strata group list
  strata group describe billing
  strata group reset-offsets billing --to start`,
  );
  addList(group, context);
  addDescribe(group, context);
  addDeletion(group, context, {
    what: "group",
    description:
      "Deletes a consumer group and its committed offsets. The group must have no members.",
    loss: "its committed offsets",
    example: "strata group delete billing",
    run: (client, name, call) => client.admin().deleteGroup(name, call),
  });
  addResetOffsets(group, context);
  addDeleteOffsets(group, context);
}

function addList(group: Command, context: CliContext): void {
  withFormatOptions(group.command("list"))
    .description("Lists consumer groups.")
    .addHelpText(
      "after",
      `
Examples:
  strata group list
  strata group list -o json`,
    )
    .action(async (options: FormatOptions) => {
      const groups = await useClient(options, async (client) => {
        const listed = await client.admin().listGroups({ signal: context.signal });
        if (listed.length === 0) await noteLimitedList(client, { things: "groups" }, context);
        return listed;
      });
      await printOutput(context, options, {
        json: groups,
        headings: ["group", "state", "members", "coordinator"],
        rows: groups.map(({ groupId, state, memberCount, coordinator }) => [
          groupId,
          state,
          memberCount,
          coordinator,
        ]),
      });
    });
}

function addDescribe(group: Command, context: CliContext): void {
  withFormatOptions(group.command("describe <group>"))
    .description("Shows a group's members, their partitions and the consumer lag.")
    .addHelpText(
      "after",
      `
Examples:
  strata group describe billing
  strata group describe billing -o json`,
    )
    .action(async (name: string, options: FormatOptions) => {
      await useClient(options, async (client) => {
        const { signal } = context;
        const described = await client.admin().describeGroup(name, { signal });
        const partitions = await client.admin().groupLag(name, { signal });
        const { groupId, state, coordinator, members } = described;
        if (options.output === "table") {
          const known = partitions.reduce((sum, each) => sum + (each.lag ?? 0n), 0n);
          // The lag is unknown without the group's start or an answer of the leader.
          const isWhole =
            described.hasHiddenTopics !== true && partitions.every(({ lag }) => lag !== undefined);
          const lag = isWhole ? known : `at least ${known}`;
          context.output.line(
            `${groupId}: ${state}, ${formatCounted(members.length, "member")}, coordinated by broker ${coordinator}, lag ${lag}`,
          );
        }
        await printOutput(context, options, {
          json: { ...described, partitions },
          headings: ["topic", "partition", "member", "committed", "end", "lag"],
          rows: partitions.map((each) => [
            each.topic,
            each.partition,
            memberName(each),
            String(each.committed ?? "-"),
            String(each.end ?? "-"),
            String(each.lag ?? "-"),
          ]),
        });
        if (options.output !== "table") return;
        printMissed(context.output, partitions);
        printHolds(context.output, partitions);
      });
    });
}

function printMissed(output: Output, partitions: readonly GroupLag[]): void {
  const lines = partitions.flatMap(({ topic, partition, missed }) =>
    missed === undefined
      ? []
      : `missed ${formatCounted(Number(missed), "record")} of ${topic}/${partition}, deleted before the group got there`,
  );
  if (lines.length > 0) output.line(`\n${lines.join("\n")}`);
}

/**
 * The client id and the start of the member id, because members of one program share a client id. A
 * Kafka client's member id begins with its client id, which is not shown twice.
 */
function memberName({ clientId, memberId }: GroupLag): string {
  if (memberId === undefined) return "-";
  const prefix = `${clientId}-`;
  const own = memberId.startsWith(prefix) ? memberId.slice(prefix.length) : memberId;
  return `${prefix}${own.slice(0, 8)}`;
}
