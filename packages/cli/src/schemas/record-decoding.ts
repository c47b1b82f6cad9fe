import type { ConsumedRecord } from "@stratalog/client";
import type { DecodedPart } from "@stratalog/schemas";
import type { ConnectionOptions } from "../commands/client-command.ts";
import type { Output } from "../output/output.ts";
import { warningOnce } from "../records/input-record.ts";
import { openRegistry, readerOf } from "./open-registry.ts";

/** The key and value of a record by their schemas; undefined for one without an id. */
export interface DecodedParts {
  readonly key?: DecodedPart | undefined;
  readonly value?: DecodedPart | undefined;
}

/** Decodes a record, and says once for each reason why it cannot. */
export type RecordDecoding = (record: ConsumedRecord<unknown, unknown>) => Promise<DecodedParts>;

/** The decoding of a command; undefined when it has no registry. */
export async function recordDecoding(
  options: ConnectionOptions,
  output: Output,
): Promise<RecordDecoding | undefined> {
  const registry = await openRegistry(options);
  if (registry === undefined) return undefined;
  const reader = await readerOf(registry);
  const warn = warningOnce((text) => output.note(`strata: ${text}`));
  return async ({ keyBytes, valueBytes, partition, offset }) => {
    const parts = { key: await reader.decode(keyBytes), value: await reader.decode(valueBytes) };
    for (const [part, decoded] of Object.entries(parts)) {
      if (decoded?.problem === undefined) continue;
      const { json, problem } = decoded;
      const fate = json === undefined ? "is printed as bytes" : "is not all printed";
      const place = `at offset ${offset} of partition ${partition}`;
      warn(problem, () => `the ${part} ${place} ${fate}, as are others like it: ${problem}`);
    }
    return parts;
  };
}
