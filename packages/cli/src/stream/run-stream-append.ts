import { CodedError, decodeUtf8, encodeUtf8, formatBytes } from "@stratalog/base";
import { bytes, type EventStream } from "@stratalog/client";
import { BATCH_RECORDS_MAX, schemaFrameOf } from "@stratalog/record-batch";
import type { CliContext } from "../shared/cli-context.ts";
import { type FormatOptions, useClient } from "../shared/client-command.ts";
import type { Entity } from "./entity.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCounted } from "../output/figures.ts";
import { isBlank } from "../records/blank-line.ts";
import { BINARY } from "../shared/encoding-name.ts";
import { readInput } from "../records/produce-input.ts";
import {
  eventsOfLines,
  eventsOfParts,
  type InputEvents,
  type InputPart,
  jsonProblem,
} from "./input-events.ts";

/** No batch is larger, so an endless input is refused before it fills the memory. */
const INPUT_BYTES_MAX = 16 * 1024 * 1024;

/** Options of `strata stream append`. */
export interface StreamAppendOptions extends FormatOptions {
  readonly expect: number | "none" | "some" | "any";
  readonly id?: string;
  readonly file?: string;
  readonly encoding?: string;
  readonly raw?: boolean;
  readonly header?: readonly (readonly [string, string])[];
}

/** Runs `strata stream append` and resolves to its exit code. */
export async function runStreamAppend(
  { topic, key, events: given }: Entity & { readonly events: readonly string[] },
  options: StreamAppendOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const parts =
    given.length > 0
      ? given.map((text, at) => ({ place: `event ${at + 1}`, bytes: encodeUtf8(text) }))
      : await readLines(options, context);
  // Ctrl-C cuts the input off, and a part of it must not be stored.
  if (signal.aborted) {
    output.note("nothing was stored");
    return EXIT.interrupted;
  }
  if (parts.length === 0) {
    throw new CodedError(
      "INVALID_REQUEST",
      "there is no event: pass events as arguments or as input lines",
    );
  }
  const isRaw = options.raw === true || options.encoding === BINARY;
  const { events, doubt }: InputEvents = isRaw
    ? { events: parts.map((part) => part.bytes) }
    : (given.length > 0 ? eventsOfParts : eventsOfLines)(parts);
  const { expect: expected, id, header = [] } = options;
  const headers = header.map(([name, value]) => ({ key: name, value }));
  const { revision, duplicate } = await useClient(options, async (client) => {
    const stream = client.stream({ topic, value: bytes });
    if (doubt !== undefined && ((await hasJsonEvents(stream, key, signal)) ?? doubt.isBrokenJson)) {
      const advice =
        "such an event would make the key unreadable as JSON; --raw stores it as it is";
      throw new CodedError("INVALID_REQUEST", `${doubt.problem}. Nothing was stored: ${advice}`);
    }
    return await stream.append(key, events, { expected, id, headers, signal });
  });
  const json = JSON.stringify({ revision: String(revision), duplicate }, null, 2);
  output.line(options.output === "json" ? json : String(revision));
  if (duplicate) {
    output.note(`a duplicate: ${topic} has this id already, so nothing was stored`);
    return EXIT.ok;
  }
  output.note(`${formatCounted(events.length, "event")} appended to ${JSON.stringify(key)}`);
  if (doubt !== undefined)
    output.note(`strata: the SDK reads JSON by default, and ${doubt.problem}`);
  return EXIT.ok;
}

async function readLines({ file, encoding }: StreamAppendOptions, context: CliContext) {
  const lines: InputPart[] = [];
  let sizeBytes = 0;
  for await (const entries of readInput({ file, encoding, isReadWhole: true }, context)) {
    for (const { line, toRecord } of entries) {
      const value = toRecord()?.value;
      if (!value || isBlank(value)) continue;
      lines.push({ place: `line ${line} of the input`, bytes: value });
      sizeBytes += value.length;
    }
    if (lines.length > BATCH_RECORDS_MAX || sizeBytes > INPUT_BYTES_MAX) {
      const bounds = `${formatCounted(BATCH_RECORDS_MAX, "line")} or ${formatBytes(INPUT_BYTES_MAX)}`;
      const message =
        `an append is one batch, and the input has over ${bounds}; \`strata produce\` has ` +
        "no such limit";
      throw new CodedError("INVALID_REQUEST", message);
    }
  }
  return lines;
}

/** Whether the key's newest event is a JSON object; undefined if it does not tell the format. */
async function hasJsonEvents(stream: EventStream<Uint8Array>, key: string, signal: AbortSignal) {
  const { event } = await stream.last(key, { signal }).catch((error: unknown) => {
    // An append needs neither a key index, nor the key's history, nor permission to read.
    const { code } = CodedError.from(error);
    const isUnreadable = ["INVALID_REQUEST", "OFFSET_OUT_OF_RANGE", "ACCESS_DENIED"].includes(code);
    if (isUnreadable) return { event: undefined };
    throw error;
  });
  if (event === undefined) return undefined;
  if (jsonProblem(event) !== undefined) return false;
  // Plain text can be JSON by chance, as a number is.
  return /^\s*[[{]/.test(decodeUtf8(schemaFrameOf(event)?.payload ?? event)) ? true : undefined;
}
