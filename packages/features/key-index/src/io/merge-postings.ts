import type { FileSystem } from "@stratalog/log-store";
import { compareHashes } from "../core/key-hash.ts";
import type { IndexSpan, PostingCursor } from "../core/posting.ts";
import type { PostingRows } from "../core/posting-table.ts";
import { SortedRows } from "../core/sorted-rows.ts";
import { asDamage, RunFile } from "./run-file.ts";

/** One input of a merge. Its cursor is at the next step to take. */
interface Input {
  cursor: PostingCursor;
  readonly later?: AsyncIterator<PostingCursor, undefined>;
}

const NO_POSTINGS: PostingCursor = {
  hash: new Uint32Array(0),
  postings: new Float64Array(0),
  start: 0,
  end: 0,
  next: () => false,
};

/** Opens runs for the time of some work. A missing run rejects with `IndexDamage`. */
export async function withRunFiles<T>(
  fileSystem: FileSystem,
  { directory, spans }: { readonly directory: string; readonly spans: readonly IndexSpan[] },
  work: (runs: readonly RunFile[]) => Promise<T>,
): Promise<T> {
  const runs: RunFile[] = [];
  try {
    for (const span of spans) runs.push(await openInput(fileSystem, directory, span));
    return await work(runs);
  } finally {
    await Promise.all(runs.map((run) => run.close()));
  }
}

/**
 * Passes all postings of runs and tables to `take`, in the order of a `PostingCursor`. If `take`
 * returns a promise, the merge waits for it.
 */
export async function mergePostings(
  sources: readonly (RunFile | PostingRows)[],
  take: (step: PostingCursor) => Promise<void> | undefined,
): Promise<void> {
  const inputs: Input[] = [];
  for (const source of sources) {
    const input: Input =
      source instanceof RunFile
        ? { cursor: NO_POSTINGS, later: source.cursors() }
        : { cursor: new SortedRows(source) };
    if (input.cursor.next() || (await refill(input))) inputs.push(input);
  }
  for (let input; (input = firstOf(inputs)) !== undefined;) {
    const taking = take(input.cursor);
    if (taking !== undefined) await taking;
    const hasMore = input.cursor.next() || (await refill(input));
    if (!hasMore) inputs.splice(inputs.indexOf(input), 1);
  }
}

/** Converts errors here, because only an `IndexDamage` keeps its class when it crosses threads. */
function openInput(fileSystem: FileSystem, directory: string, span: IndexSpan): Promise<RunFile> {
  return RunFile.open(fileSystem, directory, span).catch((error: unknown) => {
    throw asDamage(error);
  });
}

/** Loads an input's next blocks and moves to their first step. Returns false at the input's end. */
async function refill(input: Input): Promise<boolean> {
  const cursor = (await input.later?.next())?.value;
  if (cursor === undefined) return false;
  input.cursor = cursor;
  return cursor.next();
}

function firstOf(inputs: readonly Input[]): Input | undefined {
  let first: Input | undefined;
  for (const input of inputs) {
    if (first === undefined || comesBefore(input.cursor, first.cursor)) first = input;
  }
  return first;
}

function comesBefore(a: PostingCursor, b: PostingCursor): boolean {
  const order = compareHashes(a.hash, b.hash);
  return order === 0
    ? (a.postings[a.start] as number) > (b.postings[b.start] as number)
    : order < 0;
}
