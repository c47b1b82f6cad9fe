import { machineClock } from "@stratalog/base";
import type { PartitionReset, OffsetResetOptions, ResetPoint } from "@stratalog/client";
import { type Command, InvalidArgumentError } from "commander";
import { timeInWords } from "../records/time-text.ts";
import { parsePosition, type TopicPosition, warnOfPositions } from "../records/topic-position.ts";
import {
  destructive,
  dryRunOption,
  type FormatOptions,
  printOutput,
  useClient,
  withFormatOptions,
} from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { addPartition, collect } from "../shared/option-parsers.ts";

type Target = Exclude<TopicPosition, { kind: "last" }>;

interface ResetOptions extends FormatOptions {
  readonly to?: Target;
  readonly shift?: ResetPoint;
  readonly topic?: readonly string[];
  readonly partition?: readonly number[];
  readonly execute?: boolean;
}

const EXAMPLES = `
Examples:
  strata group reset-offsets billing --to start                     preview
  strata group reset-offsets billing --to start --execute           apply
  strata group reset-offsets billing --to @2026-01-31T12:00 --topic orders --execute
  strata group reset-offsets billing --shift -100 --topic orders --partition 3 --execute

The group must have no members. Without --topic, the command resets every topic in which the group
has offsets. An offset outside a partition's range is moved to the nearest end.`;

/** Adds `strata group reset-offsets`. */
export function addResetOffsets(group: Command, context: CliContext): void {
  withFormatOptions(destructive(group.command("reset-offsets <group>"), context))
    .description(
      "Sets the committed offsets of a group. Without --execute it only shows the change.",
    )
    .option(
      "--to <where>",
      "start, end, an offset, or @time (@2026-01-31T12:00, @-1h)",
      parseTarget,
    )
    .option(
      "--shift <records>",
      "move forward (10) or back (-10) from the committed offset",
      parseShift,
    )
    .option("--topic <topic>", "only this topic (repeatable)", collect)
    .option("--partition <number>", "only this partition of the topic (repeatable)", addPartition)
    .option("--execute", "apply the change")
    .addOption(dryRunOption().conflicts("execute"))
    .addHelpText("after", EXAMPLES)
    .action(async (name: string, options: ResetOptions, command: Command) => {
      const to = options.to === undefined ? options.shift : pointOf(options.to);
      if (to === undefined || (options.to !== undefined && options.shift !== undefined)) {
        command.error("error: give the new position with either --to or --shift");
      }
      warnOfPositions(context.output, options.to);
      if (options.to?.kind === "time") {
        context.output.note(`the time is ${timeInWords(options.to.timestampMs)}`);
      }
      const { topic, partition } = options;
      const wanted: OffsetResetOptions = {
        to,
        signal: context.signal,
        ...(topic === undefined ? {} : { topics: topic }),
        ...(partition === undefined ? {} : { partitions: partition }),
      };
      const resets = await useClient(options, (client) => {
        const admin = client.admin();
        return options.execute === true
          ? admin.resetOffsets(name, wanted)
          : admin.planOffsetReset(name, wanted);
      });
      await printResets(context, options, resets);
    });
}

async function printResets(
  context: CliContext,
  options: ResetOptions,
  resets: readonly PartitionReset[],
): Promise<void> {
  await printOutput(context, options, {
    json: { executed: options.execute === true, partitions: resets },
    headings: ["topic", "partition", "from", "to", "lag"],
    rows: resets.map(({ topic, partition, from, to, lag }) => [
      topic,
      partition,
      String(from ?? "-"),
      String(to),
      String(lag),
    ]),
  });
  if (options.execute !== true) context.output.note("nothing was changed: add --execute");
}

function parseTarget(text: string): Target {
  const position = parsePosition(text, machineClock.wallMs());
  if (position !== undefined && position.kind !== "last") return position;
  throw new InvalidArgumentError(
    "It must be start, end, an offset, or @time (@2026-01-31T12:00, @-1h).",
  );
}

function pointOf(target: Target): ResetPoint {
  if (target.kind === "offset") return { offset: target.offset };
  return target.kind === "time" ? { timestamp: new Date(target.timestampMs) } : target.kind;
}

function parseShift(text: string): ResetPoint {
  if (/^[+-]?\d{1,15}$/.test(text)) return { shift: Number(text) };
  throw new InvalidArgumentError("It must be an integer, such as 100 or -100.");
}
