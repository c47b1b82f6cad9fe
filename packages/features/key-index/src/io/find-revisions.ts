import type { FileSystem } from "@stratalog/log-store";
import { NewestRevisions, type RevisionQuery } from "../core/newest-revisions.ts";
import type { IndexSpan } from "../core/posting.ts";
import type { PostingRows } from "../core/posting-table.ts";
import { mergePostings, withRunFiles } from "./merge-postings.ts";

/** A pass through a whole index. It is plain data, so that a thread can do the work. */
export interface RevisionJob {
  readonly directory: string;
  readonly spans: readonly IndexSpan[];
  /** Copies, which the job owns. */
  readonly tables: readonly {
    readonly [Name in keyof PostingRows]: PostingRows[Name] & { readonly buffer: ArrayBuffer };
  }[];
  readonly query: RevisionQuery;
}

/** Resolves with the revisions, highest first. Rejects with `IndexDamage` for a bad input. */
export type FindRevisions = (job: RevisionJob) => Promise<Float64Array>;

/** Finds the revisions of an index's keys in the caller's thread. */
export function findRevisions(fileSystem: FileSystem, job: RevisionJob) {
  return withRunFiles(fileSystem, job, async (runs) => {
    const revisions = new NewestRevisions(job.query);
    await mergePostings([...runs, ...job.tables], (step) => revisions.take(step));
    return revisions.finish();
  });
}
