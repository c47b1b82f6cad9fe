import { slowestWallMs } from "@stratalog/base";
import {
  type Backup,
  type BackupSeries,
  BACKUP_KEPT_MS_MAX,
  expiredBackups,
  namedBackup,
  seriesPrefix,
} from "../core/backup-name.ts";
import { sealJson } from "../core/sealed-json.ts";
import type { Bucket } from "./bucket.ts";
import { RetriedTask } from "./retried-task.ts";
import { listBackups } from "./stored-backups.ts";

/**
 * The series is listed again after this time, when any late upload of the last leader has arrived.
 */
const FIRST_REVIEW_MS = 60_000;
const REVIEW_MS = 3_600_000;

/** The replicated state to back up. This broker is its leader. */
export interface BackupSource<State = unknown> {
  readonly term: number;
  /** The state is immutable, so a change can be detected by comparing references. */
  readonly state: State;
  /** Resolves once a quorum has confirmed the leadership. `state` then has all earlier commits. */
  confirm(): Promise<unknown>;
  /** Returns the part of a state that a restore needs, in a form that can be written as JSON. */
  contentOf(state: State): object;
}

/** Writes one series of backups for one term, and deletes those that have expired. */
export class BackupWriter<State> {
  readonly task: RetriedTask;
  readonly term: number;
  /** The state that the newest backup contains. */
  saved: State | undefined;
  /** The time of the series' oldest backup, as of the last listing. */
  oldestMs = Infinity;
  readonly #bucket: Bucket;
  readonly #series: BackupSeries;
  #newest: Backup | undefined;
  #savedText: string | undefined;
  #savedAtMs = -Infinity;
  #reviewAtMs = -Infinity;

  constructor(bucket: Bucket, series: BackupSeries, term: number) {
    this.#bucket = bucket;
    this.#series = series;
    this.term = term;
    this.task = new RetriedTask(bucket.options);
  }

  /** Called once a second. Backs up a changed state, at most once per `pauseMs`. */
  step(source: BackupSource<State>, pauseMs: number): void {
    const { options, upkeep } = this.#bucket;
    const nowMs = options.clock.monotonicMs();
    const isDue = (): boolean =>
      this.saved === undefined ||
      (source.state !== this.saved && nowMs >= this.#savedAtMs + pauseMs);
    if (nowMs < this.#reviewAtMs && !isDue()) return;
    this.task.start(() =>
      upkeep.run(async () => {
        const expired = nowMs >= this.#reviewAtMs ? await this.#findExpired(nowMs) : [];
        if (isDue()) await this.#write(source);
        // Delete last, so that a store which refuses deletions still gets new backups.
        for (const { name } of expired) await this.#bucket.store.delete(name);
      }),
    );
  }

  /**
   * Lists the series and returns its expired backups. If the newest backup is another writer's,
   * this also schedules a new one, so that this leader's state comes last.
   */
  async #findExpired(nowMs: number): Promise<readonly Backup[]> {
    const { store, clusterId, options } = this.#bucket;
    const backups = await listBackups(store, clusterId, this.#series);
    const newest = backups.at(-1);
    if (newest !== undefined && newest.name > (this.#newest?.name ?? "")) {
      this.#newest = newest;
      this.saved = this.#savedText = undefined;
    }
    this.oldestMs = backups[0]?.takenMs ?? Infinity;
    this.#reviewAtMs = nowMs + (this.#reviewAtMs === -Infinity ? FIRST_REVIEW_MS : REVIEW_MS);
    const wallMs = slowestWallMs(options.clock, BACKUP_KEPT_MS_MAX);
    return expiredBackups(backups, wallMs, this.#bucket.restorableSinceMs);
  }

  async #write(source: BackupSource<State>): Promise<void> {
    const { clusterId, options } = this.#bucket;
    const [takenMs, begunMs] = [Math.floor(options.clock.wallMs()), options.clock.monotonicMs()];
    // Without this check, a deposed leader could store an old state after its successor's backups.
    await source.confirm();
    const { state } = source;
    const content = source.contentOf(state);
    const text = JSON.stringify(content);
    if (text !== this.#savedText) {
      const fields = { number: (this.#newest?.number ?? 0) + 1, term: this.term, takenMs };
      const backup = namedBackup(seriesPrefix(clusterId, this.#series), fields);
      // An upload that fails may still reach the store, so the newest content is unknown for now.
      this.#savedText = undefined;
      await this.#bucket.put(backup.name, [sealJson(content)]);
      this.#newest = backup;
    }
    [this.saved, this.#savedText, this.#savedAtMs] = [state, text, begunMs];
  }
}
