import { join } from "node:path";
import type { Semaphore } from "@stratalog/base";
import type { FileSystem } from "@stratalog/log-store";
import type { BatchPostings } from "../core/batch-postings.ts";
import type { RunBlockCache } from "../core/run-block-cache.ts";
import type { RunContent } from "../core/index-settings.ts";
import type { HashSeed, KeyHash } from "../core/key-hash.ts";
import type { RevisionQuery } from "../core/newest-revisions.ts";
import { offsetOfPosting, type IndexSpan, type Posting, postingOf } from "../core/posting.ts";
import { PostingTable } from "../core/posting-table.ts";
import { IndexDamage } from "../core/run-blocks.ts";
import type { RunOrigin } from "../core/run-footer.ts";
import { nextMerge, type Obsolete, runChain, runName } from "../core/run-plan.ts";
import type { VerifyPace } from "../ports/partition-keys.ts";
import type { FindRevisions } from "./find-revisions.ts";
import type { MakeRun } from "./make-run.ts";
import { asDamage, type HashSearch, RunFile } from "./run-file.ts";
import { verifyRun } from "./verify-run.ts";

const AT_ONCE: VerifyPace = { admit: () => Promise.resolve() };

/** Where the runs of one replica are. */
export interface RunLocation {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly makeRun: MakeRun;
  readonly findRevisions: FindRevisions;
  /** Limits the disk reads of `findCommitted` in all indexes of a broker. */
  readonly lookupSemaphore: Semaphore;
  /** Keeps the blocks that `lookUp` and `lookUpAll` read, for all indexes of a broker. */
  readonly blockCache: RunBlockCache;
}

/** Which stored runs can be used. */
export interface WantedRuns {
  /** Records below this offset need not be indexed. */
  readonly firstOffset: number;
  /** If the runs together end below this offset, all of them are discarded. */
  readonly leastEndOffset: number;
  /** Whether a run matches the current log and settings. */
  fits(origin: RunOrigin): boolean;
  onDamage(path: string, damage: IndexDamage): void;
}

/** A search for one hash. Its result also includes postings that are added after it began. */
export interface Lookup {
  /** Resolves when the runs have been read. Undefined if no run had to be read. */
  readonly ready: Promise<void> | undefined;
  /** Returns the postings as of now, newest first. */
  postings(span: IndexSpan): readonly Posting[];
}

/** Like `Lookup`, for a list of hashes. */
export interface Lookups extends Pick<Lookup, "ready"> {
  /** Returns the postings of the hash at index `at` of the list. */
  readonly postings: (at: number, span: IndexSpan) => readonly Posting[];
}

/**
 * The postings of one replica. From oldest to newest they are in runs on the disk, in a table that
 * is being written as a run, and in the table that takes new postings. A damaged run marks the
 * store as `broken`. Its owner then reopens it, which drops that run and all later ones.
 *
 * Invariants: the runs and tables cover consecutive offsets up to `endOffset`. Runs contain only
 * committed records.
 */
export class PostingStore {
  /** The run that has failed its checksum. */
  broken: { readonly path: string; readonly damage: IndexDamage } | undefined;
  readonly #place: RunLocation;
  #runs: readonly RunFile[];
  /** The oldest table that is not written as a run yet. Newer tables are its successors. */
  #oldest: PostingTable;
  #newest: PostingTable;
  #endOffset: number;
  /** The running searches. A replaced run's file is deleted only after they have ended. */
  readonly #searches = new Set<Promise<unknown>>();

  private constructor(place: RunLocation, runs: readonly RunFile[], firstOffset: number) {
    this.#place = place;
    this.#runs = runs;
    this.#endOffset = runs.at(-1)?.info.endOffset ?? firstOffset;
    this.#newest = new PostingTable(this.#endOffset);
    this.#oldest = this.#newest;
  }

  /** Opens the consecutive runs from the first offset on, and deletes all other files. */
  static async open(place: RunLocation, wanted: WantedRuns): Promise<PostingStore> {
    const { fileSystem, directory } = place;
    const names = (await fileSystem.exists(directory)) ? await fileSystem.list(directory) : [];
    const runs: RunFile[] = [];
    for (const span of runChain(names, wanted.firstOffset)) {
      const run = await RunFile.open(fileSystem, directory, span).catch((error: unknown) => {
        if (!(error instanceof IndexDamage)) throw error;
        wanted.onDamage(join(directory, runName(span)), error);
      });
      if (run === undefined || !wanted.fits(run.info)) break;
      if (String(run.info.seed) !== String((runs[0] ?? run).info.seed)) break;
      runs.push(run);
    }
    if ((runs.at(-1)?.info.endOffset ?? 0) < wanted.leastEndOffset) runs.length = 0;
    const kept = new Set(runs.map(({ info }) => runName(info)));
    for (const name of names) if (!kept.has(name)) await fileSystem.remove(join(directory, name));
    // Otherwise a discarded run could reappear after a power cut, and be taken for part of this
    // log.
    if (names.length > kept.size) await fileSystem.syncDirectory(directory);
    return new PostingStore(place, runs, wanted.firstOffset);
  }

  /** Every record below this offset is indexed. */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** A restart reads the log from here. */
  get durableOffset(): number {
    return this.#oldest.fromOffset;
  }

  /** Postings in the table that takes new ones. */
  get rowCount(): number {
    return this.#newest.count;
  }

  get runs(): readonly RunFile[] {
    return this.#runs;
  }

  get seed(): HashSeed | undefined {
    return this.#runs[0]?.info.seed;
  }

  /** Adds a batch's postings, except those below `endOffset`. */
  add(batch: BatchPostings, span: IndexSpan): void {
    const firstRow = batch.rowOf(this.#endOffset - span.fromOffset);
    this.#newest.addRows(batch, firstRow, postingOf(span.fromOffset, false));
    this.skipTo(span.endOffset);
  }

  /** Advances `endOffset` without adding postings. */
  skipTo(offset: number): void {
    this.#endOffset = Math.max(this.#endOffset, offset);
  }

  /** Removes the postings of records that may not be committed. */
  truncate(offset: number): void {
    this.#endOffset = Math.min(this.#endOffset, Math.max(offset, this.#newest.fromOffset));
    this.#newest.truncate(this.#endOffset);
  }

  /** Called once a second. Frees the memory of a table that no longer fills. */
  shrinkIfSparse(): void {
    this.#newest.shrinkIfSparse();
  }

  /** Returns the newest `countMax` postings of a hash within a committed span, newest first. */
  async findCommitted(hash: KeyHash, span: IndexSpan, countMax: number): Promise<Posting[]> {
    const search: HashSearch = { hash, found: [], countMax };
    findInTables(this.#oldest, search, span);
    const runs = this.#runs.filter((run) => run.mayHave(hash, span)).toReversed();
    if (runs.length > 0) await this.#trackSearch(this.#searchTogether(runs, search, span));
    return search.found;
  }

  /** Like `findCommitted`, for the oldest postings, oldest first. */
  async findOldest(hash: KeyHash, span: IndexSpan, countMax: number): Promise<Posting[]> {
    const oldest = this.#oldest;
    const runs = this.#runs.filter((run) => run.mayHave(hash, span));
    const search: HashSearch = { hash, found: [], countMax };
    const searchRuns = async (): Promise<void> => {
      for (const run of runs) {
        if (!isOpen(search)) return;
        await this.#place.lookupSemaphore.run(() =>
          this.#noteDamage(run, run.findOldest(search, span)),
        );
      }
    };
    await this.#trackSearch(searchRuns());
    const newer: Posting[] = [];
    if (isOpen(search)) findInTables(oldest, { hash, found: newer, countMax: Infinity }, span);
    return search.found.concat(newer.toReversed()).slice(0, countMax);
  }

  /** Finds the revisions of all keys within a committed span. Its runs stay until it has ended. */
  async findRevisions(query: RevisionQuery, isInUse: () => boolean): Promise<Float64Array> {
    const { directory, findRevisions } = this.#place;
    const spans = this.#runs
      .map(({ info: { fromOffset, endOffset } }) => ({ fromOffset, endOffset }))
      .filter(({ fromOffset }) => fromOffset < query.span.endOffset);
    const tables = [...new Set([this.#oldest, this.#newest])].map(({ rows }) => {
      return { hashes: rows.hashes.slice(), postings: rows.postings.slice() };
    });
    try {
      return await this.#trackSearch(findRevisions({ directory, spans, tables, query }));
    } catch (error) {
      // Find out which run is damaged, so that the earlier ones need not be rebuilt.
      if (asDamage(error) instanceof IndexDamage) await this.verify(AT_ONCE, isInUse);
      throw error;
    }
  }

  /** Searches for the newest `countMax` postings of a hash within a span. */
  lookUp(hash: KeyHash, span: IndexSpan, countMax: number): Lookup {
    const { ready, postings } = this.lookUpAll([hash], span, countMax);
    return { ready, postings: (within) => postings(0, within) };
  }

  /** Like `lookUp`, for several distinct hashes that share their disk reads. */
  lookUpAll(hashes: readonly KeyHash[], span: IndexSpan, countMax: number): Lookups {
    const oldest = this.#oldest;
    const inTables = (hash: KeyHash, within: IndexSpan): Posting[] => {
      const found: Posting[] = [];
      findInTables(oldest, { hash, found, countMax }, within);
      return found;
    };
    // An uncommitted posting may be dropped, but only with the leadership, which ends this search
    // too.
    const searches = hashes.map((hash): HashSearch => {
      return { hash, found: [], countMax: countMax - inTables(hash, span).length };
    });
    const visits = findInCache(this.#runs, searches, span);
    const search = async (): Promise<void> => {
      for (const { run, own } of visits) {
        await this.#noteDamage(run, run.find(own.filter(isOpen), span, this.#place.blockCache));
      }
    };
    return {
      ready: visits.length === 0 ? undefined : this.#trackSearch(search()),
      postings: (at, within) => {
        const { hash, found: inRuns } = searches[at] as HashSearch;
        const found = inTables(hash, within);
        for (const posting of inRuns) {
          if (found.length >= countMax || offsetOfPosting(posting) < within.fromOffset) break;
          found.push(posting);
        }
        return found;
      },
    };
  }

  /**
   * Writes the postings below a committed offset as a run. One call at a time. After a failure the
   * next call writes the same table again.
   */
  async flush(
    offset: number,
    describe: (span: IndexSpan) => { readonly origin: RunOrigin; readonly obsolete: Obsolete },
  ): Promise<void> {
    const table = this.#oldest;
    if (table.successor === undefined) {
      if (offset <= table.fromOffset) return;
      this.#newest = table.split(offset);
    }
    const { fileSystem, directory, makeRun } = this.#place;
    const job = describe({ fromOffset: table.fromOffset, endOffset: this.#newest.fromOffset });
    await fileSystem.makeDirectory(directory);
    await makeRun({ ...job, directory, source: table.rows });
    const run = await RunFile.open(fileSystem, directory, job.origin);
    this.#runs = [...this.#runs, run];
    this.#oldest = this.#newest;
  }

  /**
   * Deletes runs that are wholly obsolete, or merges some. Returns false if there was nothing to
   * do. Runs of up to `tinyPostings` count as equal in size, so that only a few of them remain.
   */
  async removeOrMergeRuns(
    firstOffset: number,
    obsolete: Obsolete,
    content: RunContent,
    tinyPostings: number,
  ): Promise<boolean> {
    const empty = this.#runs.filter(({ info }) => info.endOffset <= firstOffset);
    if (empty.length > 0) return await this.#replace(empty, []);
    const merged =
      nextMerge(this.#runs, ({ info }) => Math.max(info.postingCount, tinyPostings)) ?? [];
    const [first, last] = [merged[0], merged.at(-1)];
    if (first === undefined || last === undefined) return false;
    const { fileSystem, directory, makeRun } = this.#place;
    const { hashCount: _hashes, postingCount: _postings, ...newest } = last.info;
    const origin = { ...newest, ...content, fromOffset: first.info.fromOffset };
    const making = makeRun({
      directory,
      origin,
      // Keep tombstones unless the oldest run is merged too, since older runs may have their keys.
      obsolete: first === this.#runs[0] ? obsolete : { ...obsolete, tombstonesRemovedBelow: 0 },
      source: merged.map(({ info }) => info),
    });
    await this.#noteDamage(first, making);
    return await this.#replace(merged, [await RunFile.open(fileSystem, directory, origin)]);
  }

  /**
   * Checks the runs on the disk. That may take long, so merges and a close do not wait for it, and
   * a run that was removed meanwhile does not count as damaged.
   */
  async verify(pace: VerifyPace, isInUse: () => boolean): Promise<"intact" | "damaged"> {
    for (const run of this.#runs) {
      await verifyRun(this.#place.fileSystem, run, pace).catch((error: unknown) => {
        const damage = asDamage(error);
        if (!(damage instanceof IndexDamage)) throw error;
        if (isInUse() && this.#runs.includes(run)) this.broken ??= { path: run.path, damage };
      });
      if (this.broken !== undefined) return "damaged";
    }
    return "intact";
  }

  /** Waits for the searches, and closes the files. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#searches);
    await Promise.all(this.#runs.map((run) => run.close()));
  }

  /** Reads as many runs at once as postings are missing, since each probably has at least one. */
  async #searchTogether(runs: RunFile[], search: HashSearch, span: IndexSpan): Promise<void> {
    const { hash, found, countMax } = search;
    const searchRun = async (run: RunFile): Promise<readonly Posting[]> => {
      const own: HashSearch = { hash, found: [], countMax: countMax - found.length };
      await this.#place.lookupSemaphore.run(() => this.#noteDamage(run, run.find([own], span)));
      return own.found;
    };
    while (runs.length > 0 && found.length < countMax) {
      const searches = runs.splice(0, countMax - found.length).map(searchRun);
      // The files may be deleted as soon as this call ends, so wait for all even if one fails.
      for (const outcome of await Promise.allSettled(searches)) {
        if (outcome.status === "rejected") throw outcome.reason;
        for (const posting of outcome.value) if (found.length < countMax) found.push(posting);
      }
    }
  }

  async #replace(old: readonly RunFile[], made: readonly RunFile[]): Promise<true> {
    this.#runs = this.#runs.toSpliced(this.#runs.indexOf(old[0] as RunFile), old.length, ...made);
    await Promise.allSettled(this.#searches);
    for (const run of old) {
      await run.close();
      await this.#place.fileSystem.remove(run.path);
    }
    return true;
  }

  async #noteDamage(run: RunFile, work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      const damage = asDamage(error);
      if (damage instanceof IndexDamage) this.broken ??= { path: run.path, damage };
      throw damage;
    }
  }

  #trackSearch<T>(search: Promise<T>): Promise<T> {
    const tracked = search.finally(() => this.#searches.delete(tracked));
    this.#searches.add(tracked);
    return tracked;
  }
}

function isOpen(search: HashSearch): boolean {
  return search.found.length < search.countMax;
}

/** Takes searches as far as cached blocks allow. Returns the runs that are left to read, newest first. */
function findInCache(runs: readonly RunFile[], searches: readonly HashSearch[], span: IndexSpan) {
  const visits = runs.toReversed().map((run) => ({ run, own: [] as HashSearch[] }));
  for (const search of searches) {
    let needsDisk = false;
    for (const { run, own } of visits) {
      if (!isOpen(search)) break;
      if (!run.mayHave(search.hash, span)) continue;
      // Postings are found newest first, so an older run must wait for a newer one's read.
      needsDisk ||= !run.findCached(search, span);
      if (needsDisk) own.push(search);
    }
  }
  return visits.filter(({ own }) => own.length > 0);
}

/** Searches a table and its successors, the newest first. */
function findInTables(table: PostingTable, search: HashSearch, span: IndexSpan): void {
  if (table.successor !== undefined) findInTables(table.successor, search, span);
  table.find(search.hash, span, search.found, search.countMax);
}
