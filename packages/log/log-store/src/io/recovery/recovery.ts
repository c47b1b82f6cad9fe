import { CodedError, type KeyValueChange, type Logger, Semaphore } from "@stratalog/base";
import {
  type GroupCheckpoint,
  groupKey,
  WAL_KEY,
  type WalCheckpoint,
} from "../../core/checkpoint-format.ts";
import {
  parseGroupDirectoryName,
  parseSegmentFileName,
  walFileName,
} from "../../core/file-names.ts";
import type { LogFrame } from "../../core/frame.ts";
import type { GroupPlan, ReplayRun } from "../../core/group-replay.ts";
import type { StoredHardState } from "../../core/hard-state.ts";
import { judgeWal, type WalVerdict } from "../../core/wal-verdict.ts";
import {
  putGroup,
  putWal,
  readCheckpoints,
  type StoredCheckpoints,
} from "../wal/checkpoint-store.ts";
import { makeDurableDirectory, syncNewDirectories } from "../files/durable-directory.ts";
import { type GroupEntry, type StoreDependencies } from "../groups/group-entry.ts";
import { cutGroup, finishDrop, type RecoveringGroup } from "./group-recovery.ts";
import { batchesToReplay, planGroups } from "./replay-plans.ts";
import { WalMark } from "../wal/wal-mark.ts";
import { copyTail } from "../wal/wal-tail-copy.ts";
import { BatchContent, type StoredBatch } from "../wal/wal-reader.ts";
import { searchWal } from "../wal/wal-search.ts";

/** Number of groups whose files are verified or synced at once. */
const CONCURRENT_GROUPS = 64;
/** Suffix of a dropped group's directory, which is renamed before it is removed. */
export const DELETED_SUFFIX = ".deleted";

/** A group whose log cannot be trusted. */
export interface DamagedGroup {
  readonly checkpoint: GroupCheckpoint;
  readonly reason: string;
}

/** The result of recovery. Everything in it is durable outside the old WAL files. */
export interface Recovered {
  readonly entries: readonly GroupEntry[];
  readonly damaged: readonly DamagedGroup[];
  /** Unfinished copies of other brokers' logs. Their files are checked when they are resumed. */
  readonly copies: readonly GroupCheckpoint[];
  readonly hardStates: ReadonlyMap<number, StoredHardState>;
  readonly nextBatch: number;
  readonly nextFileNumber: number;
  readonly mark: WalMark;
  /** Numbers of the old WAL files, which are retired once the new WAL has its first batch. */
  readonly oldFileNumbers: readonly number[];
  /** The old files contain data that a damaged group lacks, so they are kept under another name. */
  readonly mustKeepOldFiles: boolean;
}

/** The durable end of the WAL during recovery, which the groups' writers read. */
export interface RecoveryPoint {
  recoveredBatch: number;
  hardStates: ReadonlyMap<number, StoredHardState>;
}

const FRESH: WalCheckpoint = { replayFrom: 1, syncedThrough: 0 };

/**
 * Recovers a data directory: reads checkpoints and WAL, decides which batches are valid, cuts the
 * segments at their checkpoints, writes the rest of the log from the WAL to new segments, syncs
 * them, and makes checkpoints. Takes time in proportion to the WAL; only the headers and sizes of
 * sealed segments are checked.
 */
export class Recovery {
  readonly #deps: StoreDependencies;
  readonly #point: RecoveryPoint;
  readonly #logger: Logger;
  readonly #walDirectory: string;

  constructor(deps: StoreDependencies, point: RecoveryPoint) {
    this.#deps = deps;
    this.#point = point;
    this.#logger = deps.settings.logger;
    this.#walDirectory = `${deps.settings.directory}/wal`;
  }

  run(): Promise<Recovered> {
    const recover = (): Promise<Recovered> => this.#recover();
    return this.#deps.settings.fileSystem.allowBlocking?.(recover) ?? recover();
  }

  async #recover(): Promise<Recovered> {
    const { fileSystem, directory } = this.#deps.settings;
    await makeDurableDirectory(fileSystem, directory);
    await fileSystem.makeDirectory(this.#walDirectory);
    await fileSystem.makeDirectory(`${directory}/groups`);
    await syncNewDirectories(fileSystem, [this.#walDirectory, `${directory}/groups`]);
    const stored = await readCheckpoints(this.#deps.settings.keyValue);
    const place = { fileSystem, directory: this.#walDirectory, logger: this.#logger };
    const { replayFrom } = stored.wal ?? FRESH;
    const { fileNumbers, batches: found } = await searchWal(place, replayFrom);
    const mark = await WalMark.open(fileSystem, this.#walDirectory, this.#deps.settings);
    const verdict = await this.#judge(stored, found, mark);
    await this.#refuseOrphans(stored);
    const lastFileNumber = fileNumbers.at(-1) ?? 0;
    const copiedFileNumbers = await this.#copyTail(verdict, found, lastFileNumber + 1);
    const plans = await this.#plan(stored, verdict, found);
    this.#point.recoveredBatch = verdict.nextBatch - 1;
    this.#point.hardStates = hardStatesOf(plans);
    const outcome = await this.#execute(
      stored,
      plans,
      batchesToReplay(verdict, found),
      verdict.nextBatch,
    );
    // The caller renames or removes these files.
    for (const { path } of found) this.#deps.resources.handles.forget(path);
    return {
      ...outcome,
      copies: [...stored.copies.values()],
      hardStates: this.#point.hardStates,
      nextBatch: verdict.nextBatch,
      nextFileNumber: lastFileNumber + 1 + copiedFileNumbers.length,
      mark,
      oldFileNumbers: [...fileNumbers, ...copiedFileNumbers],
    };
  }

  /**
   * The last batches may be readable without being synced. Copies them to a new, synced WAL file,
   * and returns its number, if one was needed.
   */
  async #copyTail(
    verdict: WalVerdict,
    found: readonly StoredBatch[],
    fileNumber: number,
  ): Promise<readonly number[]> {
    const replay = batchesToReplay(verdict, found);
    const tail = replay.filter(({ header }) => header.batch > verdict.durableThrough);
    if (tail.length === 0) return [];
    const { fileSystem, handles } = this.#deps.resources;
    const directory = this.#walDirectory;
    const path = `${directory}/${walFileName(fileNumber)}`;
    await copyTail({ fileSystem, handles, directory, path, fileNumber }, tail);
    return [fileNumber];
  }

  /** Decides which WAL batches to replay. A new directory gets its first checkpoint here. */
  async #judge(
    stored: StoredCheckpoints,
    found: readonly StoredBatch[],
    mark: WalMark,
  ): Promise<WalVerdict> {
    const isFresh = stored.wal === undefined;
    if (isFresh && (found.length > 0 || stored.groups.size > 0)) {
      throw new CodedError(
        "STORAGE_DAMAGED",
        `kv/ has no key "${WAL_KEY}" but the directory has data; restore it or replace this broker`,
      );
    }
    const checkpoint = stored.wal ?? FRESH;
    if (isFresh) {
      await this.#deps.settings.keyValue.write([putWal(checkpoint)], { sync: true });
    }
    let checkpointedThrough = 0;
    for (const group of stored.groups.values()) {
      checkpointedThrough = Math.max(checkpointedThrough, group.batch);
    }
    const verdict = judgeWal(found, { checkpoint, markedThrough: mark.found, checkpointedThrough });
    if (verdict.damage !== undefined) this.#logger.error({ reason: verdict.damage }, "damaged WAL");
    return verdict;
  }

  /** A directory with segments but without a checkpoint means that checkpoints were lost. */
  async #refuseOrphans(stored: StoredCheckpoints): Promise<void> {
    const { fileSystem, directory } = this.#deps.settings;
    for (const name of await fileSystem.list(`${directory}/groups`)) {
      const path = `${directory}/groups/${name}`;
      if (name.endsWith(DELETED_SUFFIX)) {
        await fileSystem.removeDirectory(path);
        continue;
      }
      const parsed = parseGroupDirectoryName(name);
      if (parsed === undefined) continue;
      const checkpoint = stored.groups.get(parsed.group) ?? stored.copies.get(parsed.group);
      if (checkpoint?.descriptor.replicaEpoch === parsed.replicaEpoch) continue;
      const files = await fileSystem.list(path);
      if (files.some((file) => parseSegmentFileName(file) !== undefined)) {
        throw new CodedError(
          "STORAGE_DAMAGED",
          `${path} has segments but kv/ has no key "${groupKey(parsed.group)}" for it; ` +
            "restore kv/ or remove the directory",
          { details: { directory: path } },
        );
      }
    }
  }

  async #plan(
    stored: StoredCheckpoints,
    verdict: WalVerdict,
    found: readonly StoredBatch[],
  ): Promise<readonly GroupPlan[]> {
    const { handles } = this.#deps.resources;
    const { plans, unknown } = await planGroups(stored, verdict, found, (batch) =>
      BatchContent.read(handles, batch, "records"),
    );
    if (unknown.length > 0) {
      throw new CodedError(
        "STORAGE_DAMAGED",
        `the WAL has records of groups ${unknown.join(", ")}, which have no checkpoint; restore kv/`,
      );
    }
    return plans;
  }

  /** Carries out the plans: cuts the segments, appends the WAL's entries, stores checkpoints. */
  async #execute(
    stored: StoredCheckpoints,
    plans: readonly GroupPlan[],
    batches: readonly StoredBatch[],
    nextBatch: number,
  ): Promise<Pick<Recovered, "entries" | "damaged" | "mustKeepOldFiles">> {
    const changes: KeyValueChange[] = [];
    const recovering = new Map<number, RecoveringGroup>();
    const damaged: DamagedGroup[] = [];
    let mustKeepOldFiles = false;
    const outcomes = await this.#cutAll(stored, plans);
    for (const [at, plan] of plans.entries()) {
      const { checkpoint } = plan;
      const { group } = checkpoint.descriptor;
      const outcome = outcomes[at];
      if (outcome === undefined) {
        changes.push(...(await finishDrop(this.#deps, checkpoint)));
        continue;
      }
      if (typeof outcome !== "string") {
        recovering.set(group, outcome);
        continue;
      }
      this.#logger.error(
        { group, reason: outcome },
        "damaged replica: it no longer votes, leads or acknowledges",
      );
      // The old WAL is kept when the damage is new, or when it has entries of this group: they may
      // exist nowhere else.
      mustKeepOldFiles ||=
        checkpoint.damage === undefined || plan.runs.length + plan.placed.length > 0;
      damaged.push({ checkpoint, reason: outcome });
      changes.push(putGroup({ ...checkpoint, damage: outcome }));
    }
    await this.#append(recovering, batches);
    // All groups are checkpointed: the next start begins with a batch that is not written yet.
    changes.push(putWal({ replayFrom: nextBatch, syncedThrough: nextBatch - 1 }));
    const entries = [...recovering.values()].map((each) => each.entry);
    const changed = entries.filter(({ writer }) => writer.needsCheckpoint);
    for (const change of await prepareAll(changed)) changes.push(change);
    await this.#deps.settings.keyValue.write(changes, { sync: true });
    for (const { writer } of changed) await writer.completeCheckpoint();
    return { entries, damaged, mustKeepOldFiles };
  }

  /**
   * Verifies and cuts the files of all groups, several at a time. The result for each plan is the
   * group, a string with the reason of its damage, or undefined if it was dropped.
   */
  async #cutAll(
    stored: StoredCheckpoints,
    plans: readonly GroupPlan[],
  ): Promise<readonly (RecoveringGroup | string | undefined)[]> {
    const semaphore = new Semaphore(CONCURRENT_GROUPS);
    const cut = async (plan: GroupPlan): Promise<RecoveringGroup | string | undefined> =>
      plan.isDropped ? undefined : semaphore.run(() => this.#cutOrDamage(stored, plan));
    return allEnded(plans.map(cut));
  }

  async #cutOrDamage(
    stored: StoredCheckpoints,
    plan: GroupPlan,
  ): Promise<RecoveringGroup | string> {
    if (plan.damage !== undefined) return plan.damage;
    try {
      const segmentInfos = stored.segments.get(plan.checkpoint.descriptor.group) ?? [];
      return await cutGroup(this.#deps, plan, segmentInfos);
    } catch (error) {
      if (CodedError.is(error) && error.code === "STORAGE_DAMAGED") return error.message;
      throw error;
    }
  }

  /**
   * Appends the remaining entries of the WAL to new segments, with flushes in between so that
   * memory stays bounded.
   */
  async #append(
    recovering: ReadonlyMap<number, RecoveringGroup>,
    batches: readonly StoredBatch[],
  ): Promise<void> {
    const { budget, resources } = this.#deps;
    const runsByBatch = indexRuns(recovering);
    for (const batch of batches) {
      const runs = runsByBatch.get(batch.header.batch);
      if (runs === undefined) continue;
      const content = await BatchContent.read(resources.handles, batch, "records-and-payloads");
      // Batch number 0 marks the frames as durable in the WAL, so any flush may write them.
      for (const [group, frames] of survivingFrames(content, runs)) {
        recovering.get(group)?.entry.state.append(frames, 0);
      }
      if (budget.pinnedShare < 1 / 4) continue;
      for (const { entry } of recovering.values()) {
        if (entry.state.pendingBytes > 0) await entry.writer.flush();
      }
      budget.trim();
    }
  }
}

/** Flushes and syncs every group; returns the changes for their checkpoints. */
async function prepareAll(entries: readonly GroupEntry[]): Promise<readonly KeyValueChange[]> {
  const semaphore = new Semaphore(CONCURRENT_GROUPS);
  const prepare = ({ writer }: GroupEntry): Promise<readonly KeyValueChange[] | "full"> =>
    semaphore.run(() => writer.prepareCheckpoint());
  const prepared = await allEnded(entries.map(prepare));
  return prepared.flatMap((changes) => {
    if (changes !== "full") return changes;
    const message = "no space to recover the log; free some and start again";
    throw new CodedError("STORAGE_FULL", message);
  });
}

/** The results, once all promises have settled, also when some reject. */
async function allEnded<T>(work: readonly Promise<T>[]): Promise<readonly T[]> {
  const settled = await Promise.allSettled(work);
  return settled.map((each) => {
    if (each.status === "rejected") throw each.reason;
    return each.value;
  });
}

function hardStatesOf(plans: readonly GroupPlan[]): ReadonlyMap<number, StoredHardState> {
  const states = new Map<number, StoredHardState>();
  for (const plan of plans) {
    if (!plan.isDropped) states.set(plan.checkpoint.descriptor.group, plan.hardState);
  }
  return states;
}

type RunsByGroup = Map<number, ReplayRun[]>;

function indexRuns(
  recovering: ReadonlyMap<number, RecoveringGroup>,
): ReadonlyMap<number, RunsByGroup> {
  const byBatch = new Map<number, RunsByGroup>();
  for (const [group, { runs }] of recovering) {
    for (const run of runs) {
      byBatch.getOrInsert(run.batch, new Map()).getOrInsert(group, []).push(run);
    }
  }
  return byBatch;
}

/** The frames of a batch that no later truncation or reset removed, by group. */
function survivingFrames(
  content: BatchContent,
  runs: RunsByGroup,
): ReadonlyMap<number, readonly LogFrame[]> {
  const frames = new Map<number, LogFrame[]>();
  for (const [ordinal, record] of content.records.entries()) {
    if (record.type !== "entry") continue;
    const survives = (run: ReplayRun): boolean =>
      ordinal >= run.firstRecord && ordinal <= run.lastRecord && record.header.index <= run.toIndex;
    if (runs.get(record.group)?.some(survives) !== true) continue;
    frames.getOrInsert(record.group, []).push(content.frame(record));
  }
  return frames;
}
