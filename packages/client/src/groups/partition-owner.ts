import { CodedError, groupPlaceOf, type Timer } from "@stratalog/base";
import { RETRY_BACKOFF } from "../connection/core/backoff.ts";
import type { PartitionPosition } from "./core/positions.ts";
import { partitionName, type TopicPartition } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import { isOutage } from "../connection/retry-until.ts";
import { Scope } from "../runtime/scope.ts";
import { Committer } from "./committer.ts";
import type { ConsumerEvents, RevokeReason } from "./consumer-events.ts";
import type { AssignedPartition, ConsumerSettings } from "./consumer-options.ts";
import type { SoughtOffsets } from "./early-seeks.ts";
import { GroupMembership } from "./group-membership.ts";
import { commitPastHoles } from "./hole-commits.ts";
import { claimNewTopics } from "./new-group.ts";
import type { PartitionReader } from "./partition-reader.ts";
import type { PartitionTable } from "./partition-table.ts";
import type { ReadingControls } from "./reading-controls.ts";
import {
  findFixedOffsets,
  findStartOffsets,
  type MemberStart,
  type StartOffset,
} from "./start-offsets.ts";

/** What a consumer needs of its transform. */
interface RunningTransform {
  readonly waitingFor?: { readonly group: string; readonly error: Error | undefined } | undefined;
  readonly hasStates: boolean;
  flush(): Promise<void>;
}

/** What an owner needs of its consumer. */
export interface PartitionOwnerOptions {
  readonly settings: ConsumerSettings;
  readonly scope: Scope;
  readonly table: PartitionTable;
  readonly controls: ReadingControls;
  readonly events: ConsumerEvents;
  /** Reads the partitions until another reader is set. */
  readonly reader: PartitionReader;
  /** Whether the group only mirrors positions that are stored elsewhere, and so stores no start. */
  readonly isMirror: boolean;
  /** Wakes the reader after a change of its partitions. */
  readonly wake: () => void;
  /** Makes the reader throw. */
  readonly fail: (error: CodedError) => void;
}

const LEAVE_TIMEOUT_MS = 5_000;

/**
 * Manages a consumer's partitions: applies the group's assignments and commits the progress of the
 * reader, which is a `for await` loop or `Consumer.run`. Leaves the group when the reader is stuck,
 * that is, has spent `maxPollIntervalMs` on one record.
 */
export class PartitionOwner {
  readonly #cluster: Cluster;
  readonly #options: PartitionOwnerOptions;
  #settings: ConsumerSettings;
  /** Whether the same partition of all topics shares states, and so comes and goes as one. */
  #isTogether = false;
  readonly #scope: Scope;
  readonly #table: PartitionTable;
  /** Closes when the consumer begins to close, which ends every wait of its reader. */
  readonly reading: Scope;
  readonly committer: Committer | undefined;
  /** The current reader: a loop or a run. */
  reader: PartitionReader;
  /**
   * The transform that alone commits. It stays after its end, until the application reads in
   * another way, because a successor may have committed since.
   */
  transform: RunningTransform | undefined;
  /** Whether the consumer has applied its first assignment, which may be an empty one. */
  hasStarted = false;
  /** Whether a reader has requested records. */
  hasBegun = false;
  /** Whether the group had no offsets when this consumer first came to join it. */
  #isNewGroup: boolean | undefined;
  #member: GroupMembership | undefined;
  #starting: Promise<void> | undefined;
  /**
   * Whether the consumer left the group because its reader was stuck; it joins again when the
   * reader requests records.
   */
  #isStuck = false;
  /** The leave of the last member that was stuck. */
  #leavingAsStuck: Promise<void> | undefined;
  /** Why the consumer has left as stuck or cannot begin to join, until it has joined. */
  #joinError: CodedError | undefined;
  #tickTimer: Timer | undefined;
  #isCommitting = false;
  /** Whether a closing consumer hands over its idle partitions while it waits for the others. */
  #givesUpIdle = false;
  #isLeaving = false;
  /** Whether the commit in `leave` has succeeded, or has logged its failure. */
  #isLastCommitOver = false;

  constructor(cluster: Cluster, options: PartitionOwnerOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#settings = options.settings;
    this.#scope = options.scope;
    this.reading = new Scope("consumer", cluster.environment.timers, options.scope);
    this.#table = options.table;
    this.reader = options.reader;
    const { group } = options.settings;
    this.committer = group === undefined ? undefined : new Committer(cluster, group, options.table);
    this.#scope.onClose(() => {
      this.#tickTimer?.cancel();
      this.#warnOfUnfinishedCommit();
    });
  }

  /** Whether the consumer is closing, so that its reader gets no more records. */
  get isClosing(): boolean {
    return this.reading.isClosed;
  }

  /** What keeps the consumer out of its group, or from reading any of its partitions. */
  get groupError(): CodedError | undefined {
    const member = this.#member;
    const isEmpty = this.#table.positions().length === 0;
    const error = member?.session.error ?? (isEmpty ? member?.assignmentError : undefined);
    return error ?? this.#joinError;
  }

  /**
   * Called when the reader requests records: joins the group on the first call, and after the
   * reader was stuck.
   */
  async begin(signal: AbortSignal | undefined): Promise<void> {
    this.hasBegun = true;
    if (this.#isStuck) {
      await this.reading.race(this.reader.idle(), signal);
      this.#isStuck = false;
    }
    this.#starting ??= this.#start().catch((error: unknown) => {
      // The next call tries again.
      this.#starting = undefined;
      throw error;
    });
    await this.reading.race(this.#starting, signal);
  }

  /** Asks the group to give the same partition of all topics to one member, from now on. */
  assignTogether(): void {
    const assignor = "range";
    this.#isTogether = true;
    if (this.#settings.assignor === assignor) return;
    this.#settings = { ...this.#settings, assignor };
    this.#member?.session.useAssignor(assignor);
  }

  /** Waits for the coordinator's next answer if the event loop was blocked for long. */
  async caughtUp(): Promise<void> {
    await this.#member?.session.caughtUp();
  }

  /**
   * Commits `end` before the records up to it are delivered, so that they are never delivered
   * twice.
   */
  async commitAhead(position: PartitionPosition, end: number): Promise<void> {
    const { topic, partition } = position;
    // Set before the commit: if the partition is revoked meanwhile, its last commit must undo this
    // one.
    position.markCommitted(end);
    await this.committer?.commit([{ topic, partition, offset: end }], this.#scope.signal);
  }

  /** Ends reading, commits the records that are done, and leaves the group. */
  async leave(timeoutMs: number): Promise<void> {
    this.close();
    this.#isLeaving = true;
    if (this.#starting !== undefined) await this.#commitLast(this.#table.positions());
    this.#isLastCommitOver = true;
    await Promise.all([this.#member?.leave(timeoutMs), this.#leavingAsStuck]);
  }

  /** Commits what is done while the consumer closes, and its reader is still at work. */
  async commitDone(): Promise<void> {
    const { commit } = this.#settings;
    if (this.#isLeaving) return;
    if (this.transform !== undefined) return await this.transform.flush();
    if (commit === "after") await this.#tryCommit(this.#table.uncommitted());
    if (commit !== "before") return;
    // Records that were committed ahead, and will no longer be delivered, go back to the group.
    const ahead = this.#table.positions().filter((each) => each.committed > each.delivered);
    await Promise.all(ahead.map((each) => this.#logFailure(this.#commitDelivered(each))));
  }

  /**
   * Hands over the partitions in which a closing consumer has no work left, now and at each tick.
   * They would otherwise stand still for up to `drainMs`, and longer if the process is then killed.
   */
  giveUpIdle(drainMs: number): void {
    // The group removes a member that keeps a revoked partition for longer, which repeats its work.
    this.#givesUpIdle = drainMs + LEAVE_TIMEOUT_MS < this.#settings.rebalanceTimeoutMs;
    if (this.#givesUpIdle && !this.#isLeaving) this.#member?.giveUpIdle();
  }

  /** Starts the periodic commit, unless one is running. */
  commitInBackground(): void {
    if (this.#isLeaving || this.transform !== undefined || this.#isCommitting) return;
    this.#isCommitting = true;
    void this.#commitPeriodically().then(() => {
      this.#isCommitting = false;
    });
  }

  /** Stops delivering records to the reader. */
  close(): void {
    this.reading.close();
  }

  async #start(): Promise<void> {
    const { assign, group, from } = this.#settings;
    // After the first contact the consumer waits for brokers, so that a rolling restart does not
    // end its loop.
    await this.#cluster.contact(this.#scope.signal);
    const isMember = assign === undefined && group !== undefined;
    if (isMember && from === undefined) await this.#claimNewTopics(group);
    if (this.isClosing) return;
    this.#tick();
    if (isMember) this.#join(group);
    else await this.#addFixed(assign ?? []);
  }

  async #claimNewTopics(group: string): Promise<void> {
    const subscription = { ...this.#settings, group };
    while (this.#isNewGroup === undefined && !this.isClosing) {
      try {
        this.#isNewGroup = await claimNewTopics(this.#cluster, subscription, this.reading.signal);
      } catch (thrown) {
        const error = CodedError.from(thrown);
        if (!error.retriable && error.code !== "REQUEST_TIMED_OUT") throw thrown;
        this.#joinError = error;
        await this.reading.sleep(RETRY_BACKOFF.maxMs);
      }
    }
  }

  async #commitDelivered(position: PartitionPosition): Promise<void> {
    const { topic, partition, delivered: offset } = position;
    await this.committer?.commit([{ topic, partition, offset }], this.#scope.signal);
    position.markCommitted(offset);
  }

  /** Adds the partitions of the `assign` setting, which no group manages. */
  async #addFixed(wanted: readonly AssignedPartition[]): Promise<void> {
    const rules = { isUncommitted: this.#settings.isUncommitted, signal: this.reading.signal };
    await this.#options.controls.addPartitions(wanted, (sought) =>
      findFixedOffsets(this.#cluster, wanted, { ...rules, sought }),
    );
    await this.#announce(this.#table.partitions());
    this.hasStarted = true;
  }

  /** Emits "assigned" for new partitions, and starts to fetch them when all listeners are done. */
  async #announce(partitions: readonly TopicPartition[]): Promise<void> {
    this.#publish("assigned", partitions, "moved");
    await this.#options.events.emit("assigned", partitions, "moved");
    this.#options.controls.onAssigned();
    for (const each of partitions) {
      if (this.#table.get(each) !== undefined) this.#table.resume(each, "assigning");
    }
  }

  #join(groupId: string): void {
    const member = new GroupMembership(this.#cluster, {
      groupId,
      settings: this.#settings,
      scope: this.#scope,
      busyMs: () => this.reader.busyMs(),
      host: {
        owned: () => this.#table.partitions(),
        idle: () => this.#idlePartitions(),
        revoke: (partitions) => this.#revoke(this.#withSharing(partitions)),
        assign: (partitions, isWanted) => this.#takeOver(partitions, isWanted),
        onApplied: () => {
          this.hasStarted = true;
          this.#joinError = undefined;
          this.#options.wake();
        },
        lose: (error) => this.#onLost(error.message),
        fail: (error) => this.#options.fail(error),
      },
    });
    this.#member = member;
    if (this.committer !== undefined) this.committer.session = member.session;
  }

  async #takeOver(partitions: readonly TopicPartition[], isWanted: () => boolean): Promise<void> {
    const { from } = this.#settings;
    const rules = {
      ...this.#settings,
      from: from ?? (this.#isNewGroup === true ? "earliest" : undefined),
      signal: this.#scope.signal,
    };
    const findStarts = async (sought: SoughtOffsets): Promise<readonly StartOffset[]> => {
      const found = await findStartOffsets(this.#cluster, partitions, { ...rules, sought });
      return isWanted() && !this.#options.isMirror ? await this.#storeStarts(found) : found;
    };
    const positions = await this.#options.controls.addPartitions(partitions, findStarts, isWanted);
    if (positions.length === 0) return;
    try {
      await this.#announce(partitions);
    } catch (error) {
      // The partitions stay paused after a listener's failure; removing them lets the next attempt
      // add them again.
      for (const each of positions) if (this.#table.get(each) === each) this.#table.remove(each);
      throw error;
    }
  }

  /**
   * Stores where the group begins, before the first record and however the consumer commits.
   * Otherwise a restart would begin at a later end, and skip the records that were not committed.
   */
  async #storeStarts(starts: readonly MemberStart[]): Promise<readonly StartOffset[]> {
    const offsets = starts.flatMap(({ unstored }) => unstored ?? []);
    if (offsets.length === 0) return starts;
    try {
      await this.committer?.commit(offsets, this.#scope.signal);
    } catch (thrown) {
      // After an outage the assignment is applied again. A new one follows any other refusal.
      if (isOutage(thrown) || this.#scope.isClosed) throw thrown;
      this.#warnOfFailedCommit(CodedError.from(thrown).message);
      return starts;
    }
    return starts.map((each) => {
      const place = each.unstored && groupPlaceOf({ metadata: "", ...each.unstored });
      return typeof place === "number" ? { ...each, committed: place } : each;
    });
  }

  /** The same partition of several topics stays together, because they may share states. */
  #idlePartitions(): readonly TopicPartition[] {
    const isManual = this.#settings.commit === "manual" && this.transform === undefined;
    const isBusy = (each: PartitionPosition): boolean =>
      this.reader.isBusyWith?.(partitionName(each)) !== false ||
      (isManual && each.hasUncommittedRecords);
    const busy = this.#table.positions().filter(isBusy);
    const numbers = new Set(busy.map(({ partition }) => partition));
    return this.#table.partitions().filter(({ partition }) => !numbers.has(partition));
  }

  /**
   * While a deployment adds an input, the members have different topics, and the group may take one
   * input of a partition away. The others then go too, and are added again without their states.
   */
  #withSharing(partitions: readonly TopicPartition[]): readonly TopicPartition[] {
    if (!this.#isTogether) return partitions;
    const numbers = new Set(partitions.map(({ partition }) => partition));
    return this.#table.partitions().filter(({ partition }) => numbers.has(partition));
  }

  async #revoke(partitions: readonly TopicPartition[]): Promise<void> {
    for (const each of partitions) this.#table.stopFetching(each);
    this.#options.wake();
    await this.#scope.race(this.reader.drain(new Set(partitions.map(partitionName))));
    const going = partitions.flatMap((each) => this.#table.get(each) ?? []);
    await this.#commitLast(going);
    await this.#remove(partitions, "moved");
  }

  /** The group has removed the member. It joins again, unless its reader is stuck. */
  #onLost(why: string): void {
    if (this.reader.busyMs() >= this.#settings.maxPollIntervalMs) this.#leaveAsStuck();
    else this.#lose(why);
  }

  #lose(why: string): void {
    const partitions = this.#table.partitions();
    if (partitions.length === 0) return;
    this.#cluster.environment.logger.warn({ why }, `the consumer lost its partitions: ${why}`);
    this.#remove(partitions, "lost").catch((error: unknown) => {
      this.#options.fail(CodedError.from(error));
    });
  }

  /**
   * Removes partitions and emits "revoked" once for each: one may be lost while it is being
   * revoked.
   */
  async #remove(partitions: readonly TopicPartition[], reason: RevokeReason): Promise<void> {
    const ours = partitions.filter((each) => this.#table.get(each) !== undefined);
    const { moves } = this.#table;
    const how = { isLeaving: reason === "moved", isKnown: this.#options.events.hasListeners };
    for (const each of ours) {
      if (reason === "lost") this.reader.lose?.(partitionName(each));
      const position = this.#table.get(each);
      if (position !== undefined && this.#settings.commit === "manual")
        moves.onRemoved(position, how);
      this.#table.remove(each);
    }
    if (ours.length === 0) return;
    this.#publish("revoked", ours, reason);
    try {
      await this.#options.events.emit("revoked", ours, reason);
    } finally {
      for (const each of ours) moves.onLeft(each);
    }
  }

  #publish(
    event: "assigned" | "revoked",
    partitions: readonly TopicPartition[],
    reason: RevokeReason,
  ): void {
    const { group } = this.#settings;
    // Fixed partitions of a consumer are no rebalance.
    if (group === undefined || this.#member === undefined) return;
    this.#cluster.telemetry.rebalanced(event, { group, partitions, reason });
  }

  /**
   * The last commit for partitions that the consumer gives up. The commit mode "before" commits
   * ahead of delivery, so there this moves the offset back to the first undelivered record.
   */
  async #commitLast(going: readonly PartitionPosition[]): Promise<void> {
    const { commit } = this.#settings;
    if (this.transform !== undefined) return await this.transform.flush();
    if (this.committer?.isHeld === true) await this.committer.idle();
    if (commit === "before") for (const each of going) each.pass(each.delivered);
    if (commit === "manual") return;
    const last = new Set(going);
    const positions = this.#table.uncommitted().filter((each) => last.has(each));
    await this.#tryCommit(positions);
  }

  /** Commits the records that are done. A failure is only logged: the next commit covers them. */
  async #tryCommit(positions: readonly PartitionPosition[]): Promise<void> {
    if (positions.length === 0) return;
    await this.#logFailure(this.committer?.commitPassed(positions, this.#scope.signal));
  }

  async #logFailure(committing: Promise<void> | undefined): Promise<void> {
    try {
      await committing;
    } catch (thrown) {
      if (!this.#scope.isClosed) this.#warnOfFailedCommit(CodedError.from(thrown).message);
    }
  }

  /** The interrupted commit fails only after `close` has resolved, when the program may be gone. */
  #warnOfUnfinishedCommit(): void {
    if (this.#isLastCommitOver || this.committer === undefined) return;
    if (this.#settings.commit === "manual" || this.transform !== undefined) return;
    if (this.#table.uncommitted().length === 0) return;
    this.#warnOfFailedCommit("the time limit of close ran out before a broker confirmed them");
  }

  #warnOfFailedCommit(error: string): void {
    this.#cluster.environment.logger.warn({ error }, `offsets were not committed: ${error}`);
  }

  async #commitPeriodically(): Promise<void> {
    const { committer } = this;
    if (this.#settings.commit === "after") await this.#tryCommit(this.#table.uncommitted());
    if (this.#settings.commit !== "manual" || committer === undefined) return;
    await commitPastHoles(this.#table, committer, this.#scope.signal).catch((thrown: unknown) => {
      // The application did not ask for this commit, and only the group's lag depends on it.
      const error = CodedError.from(thrown).message;
      this.#cluster.environment.logger.debug({ error }, "offset gaps were not committed");
    });
  }

  /** Commits periodically, and detects a stuck reader. */
  #tick(): void {
    if (this.#isLeaving) return;
    const { commitIntervalMs, maxPollIntervalMs } = this.#settings;
    this.#tickTimer?.cancel();
    this.#tickTimer = this.#cluster.environment.timers.after(commitIntervalMs, () => this.#tick());
    this.commitInBackground();
    if (this.#givesUpIdle) this.#member?.giveUpIdle();
    if (this.isClosing || this.#member === undefined) return;
    if (this.reader.busyMs() >= maxPollIntervalMs) this.#leaveAsStuck();
  }

  /**
   * The reader is stuck: the consumer leaves the group, so that others get its partitions. It joins
   * again when the reader requests a record.
   */
  #leaveAsStuck(): void {
    const member = this.#member;
    this.#isStuck = true;
    this.#member = undefined;
    this.#starting = undefined;
    this.#tickTimer?.cancel();
    const why = `one record took longer than maxPollIntervalMs, ${this.#settings.maxPollIntervalMs} ms`;
    this.#joinError = new CodedError("UNKNOWN_MEMBER", `the consumer left its group: ${why}`);
    this.#lose(why);
    this.#options.wake();
    this.#leavingAsStuck = member?.leave(LEAVE_TIMEOUT_MS);
  }
}
