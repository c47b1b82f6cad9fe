import type { ConsumedRecord } from "@stratalog/client";
import type { DecodedPart } from "@stratalog/schemas";
import type { ConnectionOptions } from "../../shared/client-command.ts";
import type { Output } from "../../output/output.ts";
import { warningOnce } from "../input-record.ts";
import { openRegistry, readerOf } from "../../shared/open-registry.ts";

const PARTS = ["key", "value"] as const;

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
  const note = (text: string): void => output.note(`strata: ${text}`);
  // Warnings are limited, and those about keys must not crowd out those about values.
  const warn = { key: warningOnce(note), value: warningOnce(note) };
  const reported = new Set<string>();
  return async ({ keyBytes, valueBytes, partition, offset }) => {
    const decodedParts = {
      key: await reader.decode(keyBytes, undefined, "key"),
      value: await reader.decode(valueBytes, undefined, "value"),
    };
    for (const part of PARTS) {
      const decoded = decodedParts[part];
      if (decoded?.problem === undefined || reported.has(decoded.problem)) continue;
      const { json, problem, isLookalike } = decoded;
      // Numbers and random bytes each seem to have another id, so they count as one reason.
      warn[part](isLookalike ? "lookalike" : problem, () => {
        reported.add(problem);
        const fate = json === undefined ? "is printed as bytes" : "is not all printed";
        const place = `at offset ${offset} of partition ${partition}`;
        return `the ${part} ${place} ${fate}, as are others like it: ${problem}`;
      });
    }
    return decodedParts;
  };
}
