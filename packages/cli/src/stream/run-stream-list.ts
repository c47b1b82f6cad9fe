import { inertLine } from "@stratalog/base";
import type { ListedEntity } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import { type ConnectionOptions, useClient } from "../shared/client-command.ts";
import { EXIT } from "../output/exit-codes.ts";
import { shownBytes } from "../output/terminal-text.ts";
import { jsonOf } from "../records/record-text.ts";

/** Many keys are printed page by page, in bounded memory. */
const PAGE_ENTITIES = 5_000;

/** Options of `strata stream list`. */
export interface StreamListOptions extends ConnectionOptions {
  readonly prefix?: string;
  readonly max?: number;
  readonly from?: string;
  readonly json?: boolean;
}

/** Runs `strata stream list` and resolves to its exit code. A topic without keys is no error. */
export async function runStreamList(
  topic: string,
  options: StreamListOptions,
  { output, signal }: CliContext,
): Promise<number> {
  const { prefix, max: countMax = Infinity } = options;
  const lineOf = options.json === true ? jsonLine : plainLine;
  let [count, from] = [0, options.from];
  await useClient(options, async (client) => {
    const stream = client.stream({ topic });
    do {
      const max = Math.min(countMax - count, PAGE_ENTITIES);
      const { entities, next } = await stream.list({
        ...(prefix && { prefix }),
        max,
        from,
        signal,
      });
      if (entities.length > 0) output.line(entities.map(lineOf).join("\n"));
      count += entities.length;
      from = next;
    } while (from !== undefined && count < countMax && !signal.aborted);
  });
  if (signal.aborted) return EXIT.interrupted;
  const rest = from === undefined ? "" : `; --from ${from} continues from there`;
  output.note(`${count} ${count === 1 ? "key" : "keys"}${rest}`);
  return EXIT.ok;
}

function plainLine({ keyBytes, revision, timestamp }: ListedEntity): string {
  // A producer can send a timestamp beyond the range of dates, for which `toJSON` returns null.
  const time: string | null = new Date(timestamp).toJSON();
  return `${inertLine(shownBytes(keyBytes))}\t${revision}\t${time ?? timestamp}`;
}

function jsonLine({ keyBytes, revision, timestamp }: ListedEntity): string {
  return JSON.stringify({ key: jsonOf(keyBytes), revision: `${revision}`, timestamp });
}
