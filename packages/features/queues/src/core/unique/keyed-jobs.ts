import type { FoundJobs, ScanResult } from "../batch-scan.ts";
import { admit } from "../intake.ts";
import { ascending, endOf, type JobRun, RUN_STATES, survivesReplacement } from "../job-run.ts";
import type { QueueDraft } from "../queue-draft.ts";
import { hasKey, isSameKey, type JobKey } from "./job-key.ts";
import { KeyTable } from "./key-table.ts";

/** Keys that were read from the log, by offset. A record that is gone or has no key has none. */
export type ReadKeys = ReadonlyMap<number, Uint8Array | undefined>;

/**
 * Decides which jobs of a unique queue replace which. Only the leader has this index, and builds it
 * from the hashes in the runs. Keys are always compared by their bytes, so the methods that take
 * `ReadKeys` need all that `missingKeys` lists.
 *
 * Invariant: of the scanned jobs with one key, at most one is not superseded. It *owns* the key.
 */
export class KeyedJobs {
  readonly #draft: QueueDraft;
  readonly #table: KeyTable;
  #replacingEnd = 0;

  constructor(draft: QueueDraft) {
    this.#draft = draft;
    this.#table = new KeyTable(draft.limits.keyCacheBytesMax);
    const { jobs } = draft.state;
    for (const run of jobs.runs(RUN_STATES)) this.#onChange(undefined, run);
    jobs.observe((before, after) => this.#onChange(before, after));
  }

  /** The index covers the jobs below this offset. Restored jobs are folded, without their keys. */
  get indexedTo(): number {
    const { jobs, scannedTo } = this.#draft.state;
    if (jobs.counts.folded === 0) return scannedTo;
    const [folded] = jobs.runs(["folded"]);
    return folded?.offset ?? scannedTo;
  }

  /** The offset after the newest record that has replaced a job ahead of the scan. */
  get replacingEnd(): number {
    return this.#replacingEnd;
  }

  /** Whether an owner that is still to start displaces new jobs, and not the other way round. */
  get keepsFirst(): boolean {
    return this.#draft.definition.keepFirst === true;
  }

  /** Whether an unscanned record will become a job, which it does unless it was cancelled. */
  awaitsScan(offset: number): boolean {
    const { scannedTo, cancelled } = this.#draft.state;
    return offset >= scannedTo ? !cancelled.has(offset) : this.#runOf(offset)?.state === "folded";
  }

  /**
   * The jobs of a key, beginning with the one that will own it. `unscanned` has its unscanned
   * records in ascending order, or only the newest if that replaces the others.
   */
  jobsOf(wanted: JobKey, unscanned: readonly number[], read: ReadKeys): readonly number[] {
    const scanned = this.olderJobs(wanted, read).toSorted((a, b) => b - a);
    const later = unscanned.filter((offset) => this.awaitsScan(offset));
    const isKept = scanned.some((offset) => this.#keepsItsKey(offset));
    return isKept ? [...scanned, ...later] : [...later, ...scanned];
  }

  /** The ascending offsets of the older jobs whose keys must be read to compare them with these. */
  missingKeys(records: readonly JobKey[], read: ReadKeys): readonly number[] {
    const missing = new Set<number>();
    for (const { keyHash, offset } of records) {
      for (const other of this.#table.offsetsOf(keyHash)) {
        if (other >= offset || read.has(other)) continue;
        if (this.#table.cachedKey(keyHash, other) === undefined) missing.add(other);
      }
    }
    return [...missing].toSorted((a, b) => a - b);
  }

  cacheKeys(records: readonly JobKey[]): void {
    for (const { keyHash, offset, key } of records) this.#table.cacheKey(keyHash, offset, key);
  }

  /** The offsets of the older jobs with a record's key: its owner, and those that still run. */
  olderJobs({ key, keyHash, offset }: JobKey, read: ReadKeys): readonly number[] {
    return this.#table.offsetsOf(keyHash).filter((other) => {
      if (other >= offset) return false;
      return isSameKey(key, read.get(other) ?? this.#table.cachedKey(keyHash, other));
    });
  }

  /** Adds the jobs that a scan has found, each in place of its key's owner. */
  admit({ found, endOffset }: ScanResult, read: ReadKeys, nowMs: number): void {
    const keyed = found.filter(hasKey);
    const replaced = this.#replacedBy(keyed, read);
    const kept = found.filter((job) => job.failure !== undefined || !replaced.has(job.offset));
    admit(this.#draft, { found: kept, endOffset }, nowMs);
    this.#replace(replaced);
    this.cacheKeys(keyed);
  }

  /** Replaces the owners of these keys now, although the records become jobs only later. */
  replaceAhead(records: readonly JobKey[], read: ReadKeys): void {
    const replaced = new Set<number>();
    for (const record of records) {
      const owner = this.#ownerBefore(record, read);
      if (owner === undefined || this.keepsFirst) continue;
      replaced.add(owner);
      this.#replacingEnd = Math.max(this.#replacingEnd, record.offset + 1);
    }
    this.#replace(replaced);
  }

  /** The jobs that lose their key when `found` is added, which may be among `found` themselves. */
  #replacedBy(found: readonly (FoundJobs & JobKey)[], read: ReadKeys): ReadonlySet<number> {
    const replaced = new Set<number>();
    const newOwners = new Map<number, readonly (FoundJobs & JobKey)[]>();
    for (const job of found) {
      // A cancelled job never runs, so no other may be dropped in its favour.
      if (this.keepsFirst && !this.awaitsScan(job.offset)) continue;
      const sameHash = newOwners.get(job.keyHash) ?? [];
      const newOwner = sameHash.find(({ key }) => isSameKey(key, job.key));
      const owner = newOwner?.offset ?? this.#ownerBefore(job, read);
      if (owner !== undefined) {
        const isOwnerDead = newOwner?.failure !== undefined || this.#runOf(owner)?.state === "dead";
        // An invalid job is dead at once, and must not displace one that can still run.
        const yields = job.failure !== undefined || this.#keepsItsKey(owner);
        replaced.add(yields && !isOwnerDead ? job.offset : owner);
      }
      if (replaced.has(job.offset)) continue;
      newOwners.set(job.keyHash, [...sameHash.filter((other) => other !== newOwner), job]);
    }
    return replaced;
  }

  #keepsItsKey(owner: number): boolean {
    return this.keepsFirst && !survivesReplacement(this.#runOf(owner));
  }

  #ownerBefore(record: JobKey, read: ReadKeys): number | undefined {
    return this.olderJobs(record, read).find((job) => this.#runOf(job)?.isSuperseded !== true);
  }

  #replace(offsets: ReadonlySet<number>): void {
    if (offsets.size === 0) return;
    const jobs = Array.from(offsets, (offset) => ({ offset, count: 1 }));
    const removed = jobs.filter(({ offset }) => !survivesReplacement(this.#runOf(offset)));
    this.#draft.decide({ type: "replace", ranges: ascending(jobs) });
    this.#draft.count("replaced", removed.length);
  }

  #runOf(offset: number): JobRun | undefined {
    return this.#draft.state.jobs.runOf(offset);
  }

  #onChange(before: JobRun | undefined, after: JobRun | undefined): void {
    const isAdded = isIndexed(after);
    const run = isAdded ? after : before;
    if (run === undefined || isAdded === isIndexed(before)) return;
    for (let { offset } = run; offset < endOf(run); offset++) {
      if (isAdded) this.#table.add(run.keyHash, offset);
      else this.#table.remove(run.keyHash, offset);
    }
  }
}

/** Superseded dead jobs are left out, because a key that keeps failing has any number of them. */
function isIndexed(run: JobRun | undefined): boolean {
  if (run === undefined || run.keyHash === 0) return false;
  return run.state !== "dead" || run.isSuperseded !== true;
}
