import { assert, CodedError, type JsonRefusal, unreadable } from "@stratalog/base";
import type { Frame, GroupListener, GroupRole, Replication } from "@stratalog/raft-host";
import { decodeEntry } from "../core/command-entry.ts";
import { DEFAULT_LIMITS, type StateMachineLimits, type StateMachineOptions } from "./options.ts";
import { Proposer } from "./proposer.ts";
import { StateSnapshotStore, type StateSnapshot } from "./snapshot-store.ts";

/** A change of the applied state, reported after it took effect. */
export interface AppliedChange<State, StateRecord> {
  readonly state: State;
  readonly index: number;
  /** Index before the change. The number of entries in one change differs between replicas. */
  readonly afterIndex: number;
  /** The replayed records; undefined when a snapshot replaced the state. */
  readonly records: readonly StateRecord[] | undefined;
}

/**
 * One replica of a state machine over a Raft group.
 *
 * On the leader `submit` turns commands into records and answers when their entry is applied. Every
 * replica replays committed records in order. Snapshots go to the key-value store; then the log may
 * forget what is in them. Invariant: `state` is the replay of exactly the entries up to
 * `appliedIndex`.
 */
export class ReplicatedStateMachine<State, Command, StateRecord, Response>
  implements GroupListener
{
  readonly #options: StateMachineOptions<State, Command, StateRecord, Response>;
  readonly #limits: StateMachineLimits;
  readonly #snapshots: StateSnapshotStore;
  readonly #proposer: Proposer<State, Command, StateRecord, Response>;
  readonly #changeListeners = new Set<(change: AppliedChange<State, StateRecord>) => void>();
  readonly #roleListeners = new Set<(role: GroupRole) => void>();
  readonly #waiters: { readonly index: number; readonly reached: PromiseWithResolvers<void> }[] =
    [];
  #group: Replication | undefined;
  #state: State;
  #appliedIndex: number;
  #appliedTerm: number;
  #savedIndex: number;
  #role: GroupRole = { role: "follower", term: 0, leader: undefined };
  #leadingSinceMs = 0;
  #confirmation: Promise<number> | undefined;
  /** Saves run one after the other; this is the last requested one. */
  #lastSave: Promise<void> = Promise.resolve();
  #isSaving = false;
  #isClosed = false;
  /** An entry or a snapshot could not be read: the process is about to stop. */
  #hasFailed = false;
  #entriesSinceSnapshot = 0;
  #bytesSinceSnapshot = 0;
  #snapshotSizeBytes: number;

  private constructor(
    options: StateMachineOptions<State, Command, StateRecord, Response>,
    snapshots: StateSnapshotStore,
    start: { state: State; index: number; term: number; sizeBytes: number },
  ) {
    this.#options = options;
    this.#limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.#snapshots = snapshots;
    this.#state = start.state;
    this.#appliedIndex = start.index;
    this.#appliedTerm = start.term;
    this.#savedIndex = start.index;
    this.#snapshotSizeBytes = start.sizeBytes;
    this.#proposer = new Proposer(options, () => this.#state);
  }

  /**
   * Loads the newest snapshot. Rejects with STORAGE_DAMAGED when it cannot be trusted, and with
   * UNSUPPORTED_VERSION when a later release wrote it.
   */
  static async open<State, Command, StateRecord, Response>(
    options: StateMachineOptions<State, Command, StateRecord, Response>,
  ): Promise<ReplicatedStateMachine<State, Command, StateRecord, Response>> {
    const { definition, store, keyPrefix } = options;
    const snapshots = new StateSnapshotStore(store, keyPrefix);
    const stored = await snapshots.load();
    if (stored === undefined) {
      const state = definition.initialState();
      const start = { state, index: 0, term: 0, sizeBytes: 0 };
      return new ReplicatedStateMachine(options, snapshots, start);
    }
    const decoded = definition.decodeSnapshot(stored.data);
    if (!decoded.ok) throw unreadable(`the snapshot of ${definition.name}`, decoded);
    const { index, term, data } = stored;
    const start = { state: decoded.value, index, term, sizeBytes: data.length };
    return new ReplicatedStateMachine(options, snapshots, start);
  }

  /**
   * The applied state. It may be old on a follower, and on a leader that does not know the new
   * leader yet.
   */
  get state(): State {
    return this.#state;
  }

  /** Index of the last entry in `state`; a Raft group continues after it. */
  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  get role(): GroupRole {
    return this.#role;
  }

  /** Whether this replica accepts commands now. */
  get isLeader(): boolean {
    return this.#group?.role === "leader";
  }

  /** Whether this replica leads, and `state` has all that earlier leaders committed. */
  get isLeaderReady(): boolean {
    return this.isLeader && this.#group?.isLeaderReady === true;
  }

  /** When this replica last became the leader, by the monotonic clock. */
  get leadingSinceMs(): number {
    return this.#leadingSinceMs;
  }

  /** Connects the replica to its group. Call it once, before the group delivers anything. */
  attach(group: Replication): void {
    assert(this.#group === undefined, "a state machine is attached once");
    this.#group = group;
    this.#proposer.attach(group);
  }

  /**
   * Carries out a command. Rejects with the handler's refusal; with NOT_LEADER when the command had
   * no effect; with OUTCOME_UNKNOWN when leadership changed meanwhile; with THROTTLED when too many
   * commands are pending.
   */
  submit(command: Command): Promise<Response> {
    return this.#proposer.submit(command);
  }

  /**
   * Resolves with a state that contains every entry committed before the call. Rejects with
   * NOT_LEADER.
   */
  async read(): Promise<State> {
    const group = this.#group;
    if (group?.role !== "leader") throw this.#notLeader();
    const index = await this.#confirm(group);
    await this.#reached(index);
    return this.#state;
  }

  /** Calls back after every change of the applied state. Returns a function that stops this. */
  onChange(listener: (change: AppliedChange<State, StateRecord>) => void): () => void {
    this.#changeListeners.add(listener);
    return () => this.#changeListeners.delete(listener);
  }

  /** Calls back when the role, term or leader changes. */
  onRoleChange(listener: (role: GroupRole) => void): () => void {
    this.#roleListeners.add(listener);
    return () => this.#roleListeners.delete(listener);
  }

  onCommitted(frames: readonly Frame[]): void {
    const applied: StateRecord[] = [];
    const afterIndex = this.#appliedIndex;
    for (const frame of frames) {
      if (!this.#apply(frame, applied)) return;
    }
    if (applied.length > 0) this.#notify(applied, afterIndex);
    for (const frame of frames) this.#proposer.onApplied(frame.index, frame.term);
    this.#wakeWaiters();
    this.#maybeSave();
  }

  onRole(role: GroupRole): void {
    const { term: previousTerm, role: previousRole } = this.#role;
    this.#role = role;
    const wasLeader = previousRole === "leader";
    if (wasLeader && (role.role !== "leader" || role.term !== previousTerm)) {
      this.#proposer.onLeadershipLost();
    }
    if (role.role === "leader" && !(wasLeader && role.term === previousTerm)) {
      this.#leadingSinceMs = this.#options.clock.monotonicMs();
    }
    for (const listener of this.#roleListeners) listener(role);
  }

  /**
   * Replaces the state by the leader's snapshot. The caller may reset the log only after this has
   * resolved. Rejects with STORAGE_DAMAGED or UNSUPPORTED_VERSION if the snapshot cannot be read.
   */
  async onSnapshot(snapshot: StateSnapshot): Promise<void> {
    const { definition } = this.#options;
    if (snapshot.index <= this.#appliedIndex) return;
    const decoded = definition.decodeSnapshot(snapshot.data);
    if (!decoded.ok) throw this.#fatal("the received snapshot", decoded);
    const afterIndex = this.#appliedIndex;
    this.#state = decoded.value;
    this.#appliedIndex = snapshot.index;
    this.#appliedTerm = snapshot.term;
    this.#proposer.onLeadershipLost();
    this.#notify(undefined, afterIndex);
    this.#wakeWaiters();
    // The group drops its log next, so the snapshot must be durable first.
    await this.#save(async () => snapshot);
  }

  /** The state as of the last entry that was delivered here. */
  createSnapshot(): Uint8Array {
    // An entry that could not be read counts as delivered, but the state does not contain it.
    assert(
      !this.#hasFailed,
      () => `${this.#options.definition.name}: a snapshot would lack an entry`,
    );
    return this.#options.definition.encodeSnapshot(this.#state);
  }

  /** Stores a snapshot of the applied state now, for a graceful stop and for tests. */
  async saveSnapshot(): Promise<void> {
    if (this.#appliedIndex === 0) return;
    const [index, term, state] = [this.#appliedIndex, this.#appliedTerm, this.#state];
    try {
      await this.#save(async () => ({ index, term, data: await this.#encode(state) }));
    } catch (error) {
      // CLOSED: the replica closed during the encoding, or the broker stopped while the save
      // waited for disk space. The log still has all entries.
      if (CodedError.is(error) && error.code === "CLOSED") return;
      throw error;
    }
    // A margin of entries stays, so that a follower that lags a little needs no snapshot.
    const dropIndex = index - this.#limits.logMarginEntries;
    if (dropIndex > 0) this.#options.dropLogPrefix(dropIndex);
  }

  /**
   * Stores a snapshot for a log that cannot rely on its old entries. Resolves with the last index
   * that no restart needs. Rejects with BROKER_NOT_AVAILABLE if the replica has stopped.
   */
  async coverLog(): Promise<number> {
    const index = this.#appliedIndex;
    // The snapshot of a deleted replica must not be stored after its keys were removed.
    if (index > this.#savedIndex && !this.#isClosed) await this.#saveOrStop();
    if (index <= this.#savedIndex) return index;
    throw new CodedError("BROKER_NOT_AVAILABLE", `${this.#options.definition.name} has stopped`);
  }

  /** Rejects all pending and later commands. */
  close(): void {
    this.#isClosed = true;
    this.#proposer.close();
    for (const waiter of this.#waiters.splice(0)) waiter.reached.reject(this.#notLeader());
    this.#changeListeners.clear();
    this.#roleListeners.clear();
  }

  /** False when the entry cannot be applied: the replica stops there. */
  #apply(frame: Frame, applied: StateRecord[]): boolean {
    const { definition } = this.#options;
    assert(
      frame.index === this.#appliedIndex + 1,
      () => `${definition.name}: entries come in order`,
    );
    if (frame.kind === "command") {
      const decoded = decodeEntry(frame.payload, (value) => definition.recordFromJson(value));
      if (!decoded.ok) {
        this.#fatal(`entry ${frame.index}`, decoded);
        return false;
      }
      for (const record of decoded.value) {
        this.#state = definition.replay(this.#state, record);
        applied.push(record);
      }
    }
    this.#appliedIndex = frame.index;
    this.#appliedTerm = frame.term;
    this.#entriesSinceSnapshot += 1;
    this.#bytesSinceSnapshot += frame.payload.length;
    return true;
  }

  #notify(records: readonly StateRecord[] | undefined, afterIndex: number): void {
    const change = { state: this.#state, index: this.#appliedIndex, afterIndex, records };
    for (const listener of this.#changeListeners) listener(change);
  }

  #maybeSave(): void {
    const { snapshotEntries, snapshotBytes } = this.#limits;
    // The threshold grows with the state, so that a large state is not saved for little log.
    const bytesDue = Math.max(snapshotBytes, 2 * this.#snapshotSizeBytes);
    const isDue =
      this.#entriesSinceSnapshot >= snapshotEntries || this.#bytesSinceSnapshot >= bytesDue;
    if (isDue && !this.#isSaving) void this.#saveOrStop();
  }

  /** A store that cannot sync must not acknowledge anything afterwards. */
  #saveOrStop(): Promise<void> {
    return this.saveSnapshot().catch((error: unknown) =>
      this.#options.onFatal(CodedError.from(error)),
    );
  }

  /** A state is immutable, so entries may be applied between the steps of a large one. */
  async #encode(state: State): Promise<Uint8Array> {
    const { definition, timers } = this.#options;
    const steps = definition.encodeSnapshotInSteps?.(state);
    if (steps === undefined) return definition.encodeSnapshot(state);
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done === true) return step.value;
      await new Promise<void>((resolve) => timers.endOfTurn(resolve));
      // The snapshot of a deleted replica must not be stored after its keys were removed.
      if (this.#isClosed) throw new CodedError("CLOSED", `${definition.name} is closed`);
    }
  }

  #save(make: () => Promise<StateSnapshot>): Promise<void> {
    // An earlier save reports its own failure. This one fails by itself if the store is still
    // broken.
    const save = (): Promise<void> => this.#saveNow(make);
    this.#lastSave = this.#lastSave.then(save, save);
    return this.#lastSave;
  }

  async #saveNow(make: () => Promise<StateSnapshot>): Promise<void> {
    this.#isSaving = true;
    this.#entriesSinceSnapshot = 0;
    this.#bytesSinceSnapshot = 0;
    try {
      const snapshot = await make();
      this.#snapshotSizeBytes = snapshot.data.length;
      await this.#snapshots.save(snapshot);
      this.#savedIndex = snapshot.index;
    } finally {
      this.#isSaving = false;
    }
  }

  /** All reads of one turn share one round of confirmation. */
  #confirm(group: Replication): Promise<number> {
    this.#confirmation ??= new Promise((resolve, reject) => {
      this.#options.timers.endOfTurn(() => {
        this.#confirmation = undefined;
        group.confirmLeadership().then(resolve, reject);
      });
    });
    return this.#confirmation;
  }

  #reached(index: number): Promise<void> {
    if (this.#appliedIndex >= index) return Promise.resolve();
    const reached = Promise.withResolvers<void>();
    this.#waiters.push({ index, reached });
    return reached.promise;
  }

  #wakeWaiters(): void {
    for (let i = this.#waiters.length - 1; i >= 0; i--) {
      const waiter = this.#waiters[i];
      if (waiter === undefined || waiter.index > this.#appliedIndex) continue;
      this.#waiters.splice(i, 1);
      waiter.reached.resolve();
    }
  }

  #fatal(what: string, refusal: JsonRefusal): CodedError {
    const error = unreadable(`${this.#options.definition.name}: ${what}`, refusal);
    this.#hasFailed = true;
    this.#options.onFatal(error);
    return error;
  }

  #notLeader(): CodedError {
    return new CodedError(
      "NOT_LEADER",
      `this replica does not lead ${this.#options.definition.name}`,
    );
  }
}
