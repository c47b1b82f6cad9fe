import { join } from "node:path";
import type { FileHandle, FileSystem } from "@stratalog/log-store";
import { compareHashes } from "../core/key-hash.ts";
import type { IndexSpan, PostingCursor } from "../core/posting.ts";
import type { PostingRows } from "../core/posting-table.ts";
import { RUN_BLOCK_BYTES } from "../core/run-blocks.ts";
import { RunBuilder } from "../core/run-builder.ts";
import type { RunOrigin } from "../core/run-footer.ts";
import { type Obsolete, runName } from "../core/run-plan.ts";
import { SortedRows } from "../core/sorted-rows.ts";
import { asDamage, RunFile } from "./run-file.ts";

/** A run to write. It is plain data, so that a thread can do the work. */
export interface RunJob {
  readonly directory: string;
  readonly origin: RunOrigin;
  readonly obsolete: Obsolete;
  /** The rows of a table, or the runs to merge. */
  readonly source: PostingRows | readonly IndexSpan[];
}

/** Resolves once the run is durable under its name. Rejects with `IndexDamage` for a bad input. */
export type MakeRun = (job: RunJob) => Promise<void>;

/** One input of a run. Its cursor is at the next step to write. */
interface Input {
  cursor: PostingCursor;
  readonly later?: AsyncIterator<PostingCursor, undefined>;
}

const WRITE_BLOCKS = 64;

/** Writes a run in the caller's thread. */
export async function makeRun(fileSystem: FileSystem, job: RunJob): Promise<void> {
  const { directory, origin, source } = job;
  const runs: RunFile[] = [];
  const path = join(directory, runName(origin));
  const unfinished = `${path}.tmp`;
  const handle = await fileSystem.open(unfinished, "create");
  try {
    await handle.truncate(0);
    if ("postings" in source) {
      await write(handle, job, [{ cursor: new SortedRows(source) }], source.postings.length);
    } else {
      for (const span of source) runs.push(await openInput(fileSystem, directory, span));
      const inputs = runs.map((run) => ({ cursor: NO_POSTINGS, later: run.cursors() }));
      const hashCountMax = runs.reduce((sum, { facts }) => sum + facts.hashCount, 0);
      await write(handle, job, inputs, hashCountMax);
    }
    await handle.dataSync();
  } catch (error) {
    // Remove the partial file, since the log may need the space. Report only the original error.
    await fileSystem.remove(unfinished).catch(() => {});
    throw error;
  } finally {
    await Promise.all([handle.close(), ...runs.map((run) => run.close())]);
  }
  await fileSystem.rename(unfinished, path);
  await fileSystem.syncDirectory(directory);
}

/** Converts errors here, because only an `IndexDamage` keeps its class when it crosses threads. */
function openInput(fileSystem: FileSystem, directory: string, span: IndexSpan): Promise<RunFile> {
  return RunFile.open(fileSystem, directory, span).catch((error: unknown) => {
    throw asDamage(error);
  });
}

const NO_POSTINGS: PostingCursor = {
  hash: new Uint32Array(0),
  postings: new Float64Array(0),
  start: 0,
  end: 0,
  next: () => false,
};

async function write(
  handle: FileHandle,
  { origin, obsolete }: RunJob,
  all: readonly Input[],
  hashCountMax: number,
): Promise<void> {
  const builder = new RunBuilder(obsolete, hashCountMax);
  let position = 0;
  const inputs: Input[] = [];
  for (const input of all) if (input.cursor.next() || (await refill(input))) inputs.push(input);
  for (let input; (input = firstOf(inputs)) !== undefined; ) {
    builder.take(input.cursor);
    const hasMore = input.cursor.next() || (await refill(input));
    if (!hasMore) inputs.splice(inputs.indexOf(input), 1);
    if (builder.packer.fullCount < WRITE_BLOCKS) continue;
    const blocks = builder.packer.takeFull();
    await handle.write(blocks, position);
    position += blocks.length * RUN_BLOCK_BYTES;
  }
  await handle.write(builder.finish(origin), position);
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
