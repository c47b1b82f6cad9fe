import { CodedError, decodeUtf8, encodeUtf8, formatBytes } from "@stratalog/base";
import { bytes } from "@stratalog/client";
import { BATCH_RECORDS_MAX, schemaFrameOf } from "@stratalog/record-batch";
import type { CliContext } from "../commands/cli-context.ts";
import { useClient } from "../commands/client-command.ts";
import type { Entity, StreamAppendOptions } from "../commands/stream-command.ts";
import { EXIT } from "../output/exit-codes.ts";
import { formatCounted } from "../output/figures.ts";
import { isBlank } from "../records/blank-line.ts";
import { readInput } from "../records/produce-input.ts";

/** No batch is larger, so an endless input is refused before it fills the memory. */
const INPUT_BYTES_MAX = 16 * 1024 * 1024;

/** Runs `strata stream append` and resolves to its exit code. */
export async function runStreamAppend(
  { topic, key, events: given }: Entity & { readonly events: readonly string[] },
  options: StreamAppendOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const events = given.length > 0 ? given.map(encodeUtf8) : await readEvents(options, context);
  // Ctrl-C cuts the input off, and a part of it must not be stored.
  if (signal.aborted) {
    output.note("nothing was stored");
    return EXIT.interrupted;
  }
  if (events.length === 0) {
    throw new CodedError("INVALID_REQUEST", "there is no event: give arguments, or lines as input");
  }
  const { expect: expected, id, header = [] } = options;
  const headers = header.map(([name, value]) => ({ key: name, value }));
  const { revision, duplicate } = await useClient(options, (client) =>
    client.stream({ topic, value: bytes }).append(key, events, { expected, id, headers, signal }),
  );
  const json = JSON.stringify({ revision: String(revision), duplicate }, null, 2);
  output.line(options.output === "json" ? json : String(revision));
  if (duplicate) {
    output.note(`a duplicate: ${topic} has this id already, so nothing was stored`);
    return EXIT.ok;
  }
  output.note(`${formatCounted(events.length, "event")} appended to ${JSON.stringify(key)}`);
  const place = events.findIndex((event) => !isJson(event)) + 1;
  if (place > 0) output.note(`strata: event ${place} is not JSON, which the SDK reads by default`);
  return EXIT.ok;
}

async function readEvents({ file, encoding }: StreamAppendOptions, context: CliContext) {
  const events: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const entries of readInput({ file, encoding }, context)) {
    for (const { toRecord } of entries) {
      const value = toRecord()?.value;
      if (!value || isBlank(value)) continue;
      events.push(value);
      sizeBytes += value.length;
    }
    if (events.length > BATCH_RECORDS_MAX || sizeBytes > INPUT_BYTES_MAX) {
      const bounds = `${formatCounted(BATCH_RECORDS_MAX, "event")} or ${formatBytes(INPUT_BYTES_MAX)}`;
      const message = `an append is one batch, and the input has over ${bounds}; \`strata produce\` takes any number`;
      throw new CodedError("INVALID_REQUEST", message);
    }
  }
  return events;
}

function isJson(event: Uint8Array): boolean {
  try {
    JSON.parse(decodeUtf8(schemaFrameOf(event)?.payload ?? event));
    return true;
  } catch {
    return false;
  }
}
