import { bytes, type Revision } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import { type ConnectionOptions, useClient } from "../shared/client-command.ts";
import type { Entity } from "./entity.ts";
import { EXIT } from "../output/exit-codes.ts";
import { printRecords } from "../records/print-records.ts";

/** A long history is printed page by page, in bounded memory. */
const PAGE_RECORDS = 1_000;

/** Options of `strata stream read`, and `--json` of `last`. */
export interface StreamReadOptions extends ConnectionOptions {
  readonly backwards?: boolean;
  readonly from?: number;
  readonly max?: number;
  readonly json?: boolean;
}

/** Runs `strata stream read` and resolves to its exit code. A key without events is no error. */
export async function runStreamRead(
  { topic, key }: Entity,
  options: StreamReadOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const direction = options.backwards === true ? "backwards" : "forwards";
  const notes = { revision: "", deletion: "", rest: "" };
  await useClient(options, async (client) => {
    const stream = client.stream({ topic, value: bytes });
    async function* records() {
      let from: bigint | number | undefined = options.from;
      let leftCount = options.max ?? Infinity;
      do {
        const max = Math.min(leftCount, PAGE_RECORDS);
        const page = await stream.readRecords(key, { direction, from, max, signal });
        // Only the page with the newest events has a revision that fits what is printed.
        if (direction === "forwards" || notes.revision === "") {
          notes.revision = revisionText(key, page.revision);
        }
        const deletion = page.records.findLast(({ valueBytes }) => valueBytes === null);
        if (deletion) notes.deletion = `; it was deleted at ${deletion.offset}`;
        yield* page.records;
        leftCount -= page.records.length;
        from = page.next;
      } while (from !== undefined && leftCount > 0);
      if (from !== undefined) notes.rest = `; --from ${from} continues from there`;
    }
    // The pages end at `max` by themselves, and then note where the next read begins.
    await printRecords(records(), { ...options, max: Infinity }, context);
  });
  if (signal.aborted) return EXIT.interrupted;
  output.note(`${notes.revision}${notes.deletion}${notes.rest}`);
  return EXIT.ok;
}

/** Runs `strata stream last` and resolves to its exit code. */
export async function runStreamLast(
  { topic, key }: Entity,
  options: StreamReadOptions,
  context: CliContext,
): Promise<number> {
  const { record, revision } = await useClient(options, (client) =>
    client.stream({ topic, value: bytes }).last(key, { signal: context.signal }),
  );
  if (record !== undefined) await printRecords([record], options, context);
  context.output.note(revisionText(key, revision));
  return record === undefined ? EXIT.notFound : EXIT.ok;
}

function revisionText(key: string, revision: Revision): string {
  return `${JSON.stringify(key)} ${revision === "none" ? "has no events" : `is at revision ${revision}`}`;
}
