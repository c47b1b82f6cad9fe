import { join } from "node:path";
import type { FileHandle, FileSystem } from "@stratalog/log-store";
import type { IndexSpan } from "../core/posting.ts";
import type { PostingRows } from "../core/posting-table.ts";
import { RUN_BLOCK_BYTES } from "../core/run-blocks.ts";
import { RunBuilder } from "../core/run-builder.ts";
import type { RunOrigin } from "../core/run-footer.ts";
import { type Obsolete, runName } from "../core/run-plan.ts";
import { mergePostings, withRunFiles } from "./merge-postings.ts";
import type { RunFile } from "./run-file.ts";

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

const WRITE_BLOCKS = 64;

/** Writes a run in the caller's thread. */
export async function makeRun(fileSystem: FileSystem, job: RunJob): Promise<void> {
  const { directory, origin, source } = job;
  const path = join(directory, runName(origin));
  const unfinished = `${path}.tmp`;
  const handle = await fileSystem.open(unfinished, "create");
  try {
    await handle.truncate(0);
    if ("postings" in source) {
      await write(handle, job, [source], source.postings.length);
    } else {
      await withRunFiles(fileSystem, { directory, spans: source }, (runs) => {
        const hashCountMax = runs.reduce((sum, { info }) => sum + info.hashCount, 0);
        return write(handle, job, runs, hashCountMax);
      });
    }
    await handle.dataSync();
  } catch (error) {
    // Remove the partial file, since the log may need the space. Report only the original error.
    await fileSystem.remove(unfinished).catch(() => {});
    throw error;
  } finally {
    await handle.close();
  }
  await fileSystem.rename(unfinished, path);
  await fileSystem.syncDirectory(directory);
}

async function write(
  handle: FileHandle,
  { origin, obsolete }: RunJob,
  sources: readonly (RunFile | PostingRows)[],
  hashCountMax: number,
): Promise<void> {
  const builder = new RunBuilder(obsolete, hashCountMax);
  let position = 0;
  const writeFull = async (): Promise<void> => {
    const blocks = builder.packer.takeFull();
    await handle.write(blocks, position);
    position += blocks.length * RUN_BLOCK_BYTES;
  };
  await mergePostings(sources, (step) => {
    builder.take(step);
    return builder.packer.fullCount < WRITE_BLOCKS ? undefined : writeFull();
  });
  await handle.write(builder.finish(origin), position);
}
