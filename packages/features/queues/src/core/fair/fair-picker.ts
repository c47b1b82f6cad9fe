import { present } from "@stratalog/base";
import type { JobRange } from "../job.ts";
import { isAtLastAttempt, OVERTAKINGS_MAX } from "../job-picker.ts";
import { ascending, endOf, type JobRun, sliceOf } from "../job-run.ts";
import { isFullOfFailures, type QueueDraft } from "../queue-draft.ts";
import { KeyBacklogs } from "./key-backlogs.ts";
import { type KeyLoad, type KeyPlace, KeyRotation } from "./key-rotation.ts";

/** What decides between the backlogs of a key. */
interface BacklogHistory {
  /** How many more urgent jobs have gone before the key's oldest one. */
  readonly overtakingCount: number;
  /** Yielded jobs go round-robin, and alternate with the others. */
  readonly nextYielded: number;
  readonly wasYielded: boolean;
}

const NO_HISTORY: BacklogHistory = { overtakingCount: 0, nextYielded: 0, wasYielded: false };

/** A busy key, and the offset of a job whose record has the key's bytes. */
export interface SampledKey extends KeyLoad {
  readonly offset: number;
  readonly isAtLimit: boolean;
}

/**
 * Chooses the jobs of a queue that is fair by key. Only the leader has this index. It is built from
 * the table, whose locks are replicated, so a key's limit holds across elections. Keys are 32-bit
 * hashes, and two keys that collide share their place in the rotation and their limit.
 */
export class FairPicker {
  readonly #draft: QueueDraft;
  #backlogs = new KeyBacklogs();
  #rotation = new KeyRotation();
  /** Only keys with several priorities or with yielded jobs have an entry. */
  readonly #histories = new Map<number, BacklogHistory>();
  /** The keys whose next job gets a take of its own. */
  readonly #crowdedOut = new Set<number>();
  /** The index has the jobs below this offset. Infinity once it is complete. */
  #indexedTo = 0;
  #postponedBelow = 0;

  constructor(draft: QueueDraft) {
    this.#draft = draft;
    draft.state.jobs.observe((before, after) => {
      // Only `pick` leads to these two changes, and it has accounted for them.
      if (before?.state === "waiting" && after?.state === "locked") return;
      if (before?.state === "yielded" && after?.state === "waiting") return;
      this.#onChange(before, after);
    });
    this.indexMore();
  }

  get isIndexed(): boolean {
    return this.#indexedTo === Infinity;
  }

  get hasReady(): boolean {
    return this.isIndexed && this.#nextKey() !== undefined;
  }

  /** The keys whose jobs wait because of the limit. */
  get limitedKeys(): ReadonlySet<number> {
    return this.#rotation.withLocked(this.#limit);
  }

  /** Builds the index in steps, because blocking for a large table could cost the leadership. */
  indexMore(): void {
    const { state, limits } = this.#draft;
    let left = limits.stepJobsMax;
    for (const run of state.jobs.runs(["waiting", "yielded", "locked"], this.#indexedTo)) {
      if (left-- === 0) return;
      this.#indexedTo = endOf(run);
      this.#onChange(undefined, run);
    }
    this.#indexedTo = Infinity;
  }

  /** Builds the index again, without the waiting jobs below an offset. */
  postponeBelow(offset: number): void {
    this.#postponedBelow = offset;
    this.#backlogs = new KeyBacklogs();
    this.#rotation = new KeyRotation();
    this.#histories.clear();
    this.#crowdedOut.clear();
    this.#indexedTo = 0;
    this.indexMore();
  }

  /** Chooses the jobs of a take. They count as locked from now on, so the caller must lock them. */
  pick(maxJobs: number): readonly JobRun[] {
    const draft = this.#draft;
    const maySplit = !isFullOfFailures(draft);
    const picked: JobRun[] = [];
    let skipped: KeyPlace | undefined;
    for (let left = maxJobs, key; left > 0 && (key = this.#nextKey(skipped)) !== undefined;) {
      const next = this.#nextOf(key.keyHash, maySplit);
      if (next === undefined) {
        skipped = key;
        continue;
      }
      const { offset, history } = next;
      const run = this.#runOf(offset);
      const goesAlone =
        isAtLastAttempt(run, draft.definition.attempts) || this.#crowdedOut.has(key.keyHash);
      if (goesAlone && picked.length > 0) break;
      const job = sliceOf(run, offset, offset + 1);
      this.#serve(job, history);
      const last = picked.at(-1);
      if (last === undefined || endOf(last) !== offset || run.offset === offset) picked.push(job);
      else picked[picked.length - 1] = sliceOf(run, last.offset, offset + 1);
      left = goesAlone ? 0 : left - 1;
    }
    const yielded = picked.filter(({ state }) => state === "yielded");
    if (yielded.length > 0) draft.decide({ type: "due", ranges: ascending(yielded) });
    return picked;
  }

  /**
   * Notes that a take had no bytes left for its jobs from an offset on. Records are read in the
   * order of the log, so an older backlog could crowd a large job out of every take.
   */
  noteCrowdedOut(taken: readonly JobRange[], from: number): void {
    for (const range of taken) {
      const start = Math.max(from, range.offset);
      for (const { keyHash } of this.#draft.state.jobs.runs(["locked"], start, endOf(range))) {
        this.#crowdedOut.add(keyHash);
      }
    }
  }

  busiestKeys(maxKeys: number): readonly SampledKey[] {
    const locked = new Map<number, number>();
    for (const run of this.#draft.state.jobs.runs(["locked"])) {
      if (!locked.has(run.keyHash)) locked.set(run.keyHash, run.offset);
    }
    return this.#rotation.busiest(maxKeys).map((load) => {
      const { keyHash } = load;
      const offset = locked.get(keyHash) ?? this.#nextOf(keyHash, true)?.offset;
      const isAtLimit = load.locked >= this.#limit;
      return { ...load, offset: present(offset, "a job of a busy key"), isAtLimit };
    });
  }

  get #limit(): number {
    return this.#draft.definition.maxRunningPerKey ?? Infinity;
  }

  #nextKey(after?: KeyPlace): KeyPlace | undefined {
    const key = this.#rotation.next(after);
    const limit = this.#limit;
    return key !== undefined && key.lockedCount < limit ? key : undefined;
  }

  /** A key's next job, and the key's history once that job is handed out. */
  #nextOf(keyHash: number, maySplit: boolean) {
    const past = this.#histories.get(keyHash) ?? NO_HISTORY;
    // When entries are scarce, only jobs that have their own entry go, since they need no new one.
    const mayGo = (offset: number): boolean => maySplit || this.#runOf(offset).count === 1;
    const heads = this.#backlogs.heads(keyHash).filter(mayGo);
    const urgent = heads.at(-1);
    if (urgent === undefined || !past.wasYielded) {
      const offset = this.#backlogs.nextYielded(keyHash, past.nextYielded);
      if (offset !== undefined && mayGo(offset)) {
        return { offset, history: { ...past, nextYielded: offset + 1, wasYielded: true } };
      }
    }
    if (urgent === undefined) return undefined;
    const oldest = Math.min(...heads);
    const offset = past.overtakingCount < OVERTAKINGS_MAX ? urgent : oldest;
    const overtakingCount = offset === oldest ? 0 : past.overtakingCount + 1;
    return { offset, history: { ...past, overtakingCount, wasYielded: false } };
  }

  #serve(job: JobRun, history: BacklogHistory): void {
    const { keyHash } = job;
    this.#backlogs.remove(job);
    this.#rotation.serve(keyHash);
    this.#crowdedOut.delete(keyHash);
    if (history.overtakingCount + history.nextYielded === 0) this.#histories.delete(keyHash);
    else this.#histories.set(keyHash, history);
  }

  #onChange(before: JobRun | undefined, after: JobRun | undefined): void {
    const removed = this.#indexedPart(before);
    const added = this.#indexedPart(after);
    if (removed !== undefined && removed.state !== "locked") this.#backlogs.remove(removed);
    if (added !== undefined && added.state !== "locked") this.#backlogs.add(added);
    // Adding comes first, so that a key is not forgotten when its only job is released.
    if (added !== undefined) this.#count(added, added.count);
    if (removed !== undefined) this.#count(removed, -removed.count);
  }

  #count({ keyHash, state }: JobRun, jobCount: number): void {
    const lockedCount = state === "locked" ? jobCount : 0;
    if (this.#rotation.count(keyHash, jobCount - lockedCount, lockedCount)) return;
    this.#histories.delete(keyHash);
    this.#crowdedOut.delete(keyHash);
  }

  #indexedPart(run: JobRun | undefined): JobRun | undefined {
    if (run?.state !== "waiting" && run?.state !== "yielded" && run?.state !== "locked") {
      return undefined;
    }
    const part = sliceOf(run, run.state === "locked" ? 0 : this.#postponedBelow, this.#indexedTo);
    return part.count > 0 ? part : undefined;
  }

  #runOf(offset: number): JobRun {
    return present(this.#draft.state.jobs.runOf(offset), "a job in a backlog");
  }
}
