import { CodedError } from "@stratalog/base";
import { bytes, type QueueSummary, type Serde } from "@stratalog/client";
import { RESULT_BYTES_MAX } from "@stratalog/record-batch";

/** Refuses a queue without results, and names the flag where the SDK would name its option. */
export function requireKeptResults({ name, keepResultsMs }: QueueSummary): void {
  if (keepResultsMs !== undefined) return;
  throw new CodedError(
    "INVALID_REQUEST",
    `queue ${name} keeps no results; run \`strata queue alter ${name} --keep-results 1d\` first`,
  );
}

/** Reads a command's output to its end, but keeps little more than a result may have. */
export async function readCommandResult(
  output: AsyncIterable<Uint8Array>,
): Promise<Uint8Array | undefined> {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  try {
    for await (const chunk of output) {
      if (sizeBytes <= RESULT_BYTES_MAX) chunks.push(chunk);
      sizeBytes += chunk.length;
    }
  } catch {
    // The pipe was closed here, after a kill.
  }
  return sizeBytes === 0 ? undefined : Buffer.concat(chunks);
}

/** The SDK would report the size of what `readCommandResult` has kept, which is not the real one. */
export const COMMAND_RESULT: Serde<Uint8Array> = {
  ...bytes,
  serialize(output) {
    if (output.length <= RESULT_BYTES_MAX) return output;
    throw new Error(`the command printed more than ${RESULT_BYTES_MAX} bytes`);
  },
};
