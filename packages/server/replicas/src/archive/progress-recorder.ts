import { BackupWriter, type Bucket, type ProgressBackup } from "@stratalog/archive";
import { CodedError } from "@stratalog/base";
import type { RaftGroup } from "@stratalog/raft-host";
import type { ProgressCollector } from "./progress-collector.ts";

/** Spaces the rounds in a large cluster, because each wakes the Raft groups of idle partitions. */
const PAUSE_MS_PER_PARTITION = 2;
/** Rounds fail during every election, so only a longer series of failures is reported. */
const QUIET_FAILURE_MS = 60_000;

type Controller = Pick<RaftGroup, "term" | "confirmLeadership">;

/** Backs up the progress of all groups and queues, for one term of the controller's leader. */
export class ProgressRecorder {
  readonly term: number;
  readonly #controller: Controller;
  readonly #collector: ProgressCollector;
  readonly #bucket: Bucket;
  readonly #writer: BackupWriter<ProgressBackup>;
  #newest: { readonly backup: ProgressBackup; readonly progressText: string } | undefined;
  /** A stored backup whose ends the archive has yet to reach. */
  #awaited: ProgressBackup | undefined;
  /** The last one whose ends it has reached. A restore goes back no further than that. */
  #covered: ProgressBackup | undefined;
  #partitionCount = 0;
  /** When the last complete round began, or Infinity while one runs. */
  #roundMs = -Infinity;
  /** The numbers of the last round that began, and of the last that succeeded. */
  readonly #rounds = { begun: 0, collected: 0 };
  #failure: { readonly sinceMs: number; readonly reason: string } | undefined;

  constructor(controller: Controller, collector: ProgressCollector, bucket: Bucket) {
    this.term = controller.term;
    this.#controller = controller;
    this.#collector = collector;
    this.#bucket = bucket;
    this.#writer = new BackupWriter(bucket, "progress", this.term);
  }

  get trouble(): string | undefined {
    const { sinceMs = Infinity, reason } = this.#failure ?? {};
    const isLasting = this.#bucket.options.clock.monotonicMs() - sinceMs > QUIET_FAILURE_MS;
    return this.#writer.task.trouble ?? (isLasting ? reason : undefined);
  }

  /** Called once a second. Collects the progress at most once per `pauseMs`. */
  step(pauseMs: number): void {
    const nowMs = this.#bucket.options.clock.monotonicMs();
    const dueMs = this.#roundMs + Math.max(pauseMs, this.#partitionCount * PAUSE_MS_PER_PARTITION);
    if (nowMs >= dueMs) void this.#round(nowMs);
    else this.#write();
  }

  /** Works towards a stored backup of a round, by default the next one. */
  uploadNow(round = Infinity): { readonly target: number; readonly isSaved: boolean } {
    const target = Math.min(round, this.#rounds.begun + 1);
    const isCollected = this.#rounds.collected >= target;
    if (isCollected) this.#write();
    else if (this.#roundMs < Infinity) void this.#round(this.#bucket.options.clock.monotonicMs());
    return { target, isSaved: isCollected && this.#writer.saved === this.#newest?.backup };
  }

  async #round(nowMs: number): Promise<void> {
    this.#roundMs = Infinity;
    this.#rounds.begun++;
    try {
      await this.#collect();
      this.#rounds.collected = this.#rounds.begun;
      [this.#roundMs, this.#failure] = [nowMs, undefined];
    } catch (error) {
      const sinceMs = this.#failure?.sinceMs ?? nowMs;
      this.#failure = { sinceMs, reason: CodedError.from(error).message };
      this.#roundMs = nowMs - sinceMs > QUIET_FAILURE_MS ? nowMs : -Infinity;
    }
    this.#write();
  }

  async #collect(): Promise<void> {
    const { saved } = this.#writer;
    // While the backups are stuck the queues get no release, so that their wait can run out.
    const isStuck = (this.#awaited ?? this.#failure ?? this.#writer.task.trouble) !== undefined;
    const progress = await this.#collector.progress(isStuck ? undefined : this.#covered);
    if (saved !== this.#covered) this.#awaited ??= saved;
    const progressText = JSON.stringify(progress);
    const hasChanged = progressText !== this.#newest?.progressText;
    if (!hasChanged && this.#awaited === undefined) return;
    // After this the metadata has every partition that the finished work can have written to.
    await this.#controller.confirmLeadership();
    const { ends, archivedOffsets } = await this.#collector.ends(progress);
    this.#partitionCount = archivedOffsets.size;
    if (hasChanged) this.#newest = { backup: { ...progress, ends }, progressText };
    const isReached = this.#awaited?.ends.every(
      ({ group, endOffset }) => endOffset <= (archivedOffsets.get(group) ?? Infinity),
    );
    if (isReached === true) [this.#covered, this.#awaited] = [this.#awaited, undefined];
  }

  #write(): void {
    const { term } = this;
    if (this.#newest === undefined || this.#controller.term !== term) return;
    const confirm = () => this.#controller.confirmLeadership();
    this.#writer.step({ term, state: this.#newest.backup, confirm, contentOf: (all) => all }, 0);
  }
}
