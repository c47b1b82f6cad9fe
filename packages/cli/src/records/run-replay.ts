import { CodedError, machineClock } from "@stratalog/base";
import type { ReplayPoint, Stratalog } from "@stratalog/client";
import { type ConnectionOptions, useClient } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { EXIT } from "../output/exit-codes.ts";
import {
  POSITION_HELP,
  type ReadPosition,
  parseReadPosition,
  warnOfPositions,
} from "./topic-position.ts";
import { printRecords } from "./print-records.ts";
import { offsetsAt } from "./offsets-at.ts";

/** The range that `--from` and `--to` select. */
export interface ReplayBounds {
  readonly from: ReadPosition;
  /** Undefined: the end. */
  readonly to: Place | "stable" | undefined;
}

/** Options of `strata replay`. */
export interface ReplayCommandOptions extends ConnectionOptions {
  readonly from: string;
  readonly to: string;
  readonly follow?: boolean;
  readonly orderBy?: "partition" | "time";
  readonly printCursor?: boolean;
  readonly partition?: number;
  readonly key?: readonly string[];
  readonly max?: number;
  readonly uncommitted?: boolean;
  readonly json?: boolean;
}

/** Parses `--from` and `--to`; returns a message when one is invalid. */
export function parseReplay(options: ReplayCommandOptions): ReplayBounds | string {
  const nowMs = machineClock.wallMs();
  const from = parseReadPosition(options.from, nowMs);
  if (from === undefined) return `--from ${options.from}: write ${POSITION_HELP}`;
  if (from.kind === "latest" && options.follow !== true && options.printCursor !== true) {
    return `--from ${options.from}: a replay has nothing after the end, unless you add --follow`;
  }
  if (options.to === "stable") return { from, to: "stable" };
  const to = parseReadPosition(options.to, nowMs);
  if (to?.kind === "latest") return { from, to: undefined };
  if (to?.kind === "offset" || to?.kind === "time" || to?.kind === "cursor") return { from, to };
  return `--to ${options.to}: write end, stable, an offset, a cursor, or @time (@2026-01-31T12:00, @-1h)`;
}

/** Runs `strata replay` and resolves to its exit code. */
export async function runReplay(
  replay: {
    readonly topic: string;
    readonly range: ReplayBounds;
    readonly options: ReplayCommandOptions;
  },
  context: CliContext,
): Promise<number> {
  const { topic, range, options } = replay;
  const { partition, key: keys, uncommitted = false, follow = false } = options;
  const { signal } = context;
  warnOfPositions(context.output, range.from, range.to === "stable" ? undefined : range.to);
  const to = typeof range.to === "object" ? pointOf(range.to) : (range.to ?? "end");
  await useClient(options, async (client) => {
    const from = await startOf(client, replay, signal);
    const partitions = partition === undefined ? {} : { partitions: [partition] };
    const records = client.replay({
      topic,
      from,
      ...(follow ? { follow } : { to }),
      ...partitions,
      ...(keys && { keys }),
      orderBy: options.orderBy,
      uncommitted,
      signal,
    });
    let cursor: string | undefined = await records.start();
    // The replay's own cursor may have passed records that a closed output has refused.
    const onPrinted = (): void => {
      if (options.printCursor === true) cursor = records.cursor;
    };
    try {
      await printRecords(records, { ...options, onPrinted }, context);
      if (!signal.aborted) cursor = records.cursor;
    } catch (error) {
      if (!follow || CodedError.from(error).code !== "ABORTED") throw error;
    } finally {
      if (options.printCursor === true) context.output.note(`cursor: ${cursor}`);
    }
  });
  // Ctrl-C is the regular end of a command that has no other.
  const hasEnd = !follow || options.max !== undefined;
  return signal.aborted && hasEnd ? EXIT.interrupted : EXIT.ok;
}

/**
 * The start of the replay. With one partition an offset outside of it is an error; with several it
 * becomes the nearest end of each, since each has offsets of its own.
 */
async function startOf(
  client: Stratalog,
  replay: { topic: string; range: ReplayBounds; options: ReplayCommandOptions },
  signal: AbortSignal,
): Promise<"earliest" | "latest" | ReplayPoint> {
  const { from } = replay.range;
  const isOfOne = from.kind === "offset" && replay.options.partition !== undefined;
  if (from.kind === "time" || from.kind === "cursor" || isOfOne) return pointOf(from);
  if (from.kind !== "offset" && from.kind !== "last") return from.kind;
  const { uncommitted } = replay.options;
  const found = await offsetsAt(client, from, { topic: replay.topic, uncommitted, signal });
  return { offsets: Object.fromEntries(found.map((each) => [each.partition, each.offset])) };
}

type Place = Extract<ReadPosition, { kind: "offset" | "time" | "cursor" }>;

function pointOf(place: Place): ReplayPoint {
  if (place.kind === "cursor") return { cursor: place.cursor };
  return place.kind === "offset"
    ? { offset: place.offset }
    : { timestamp: new Date(place.timestampMs) };
}
