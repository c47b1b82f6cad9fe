/** Number of a replica within its group: a positive safe integer below `APPLY_WORKER`. */
export type ReplicaId = number;

/** No replica, in hard states and in messages. */
export const NO_REPLICA: ReplicaId = 0;

/**
 * Address of the local worker that makes log writes durable, in messages of asynchronous storage.
 */
export const APPEND_WORKER: ReplicaId = Number.MAX_SAFE_INTEGER;

/**
 * Address of the local worker that applies committed entries, in messages of asynchronous storage.
 */
export const APPLY_WORKER: ReplicaId = Number.MAX_SAFE_INTEGER - 1;

/** Whether a message goes to a local worker instead of the network. */
export function isLocalWorker(id: ReplicaId): boolean {
  return id === APPEND_WORKER || id === APPLY_WORKER;
}

/** Stands for an absent byte limit. */
export const NO_LIMIT = Number.MAX_SAFE_INTEGER;

/** The content of an entry. The core reads only its size. */
export interface EntryData {
  readonly byteLength: number;
}

/**
 * An entry for the state machine. Without data: the entry that a new leader appends to commit its
 * term.
 */
export interface NormalEntry {
  readonly type: "normal";
  readonly index: number;
  readonly term: number;
  readonly data: EntryData | undefined;
}

/** An entry that changes the group's members. It takes effect when it is applied. */
export interface ConfChangeEntry {
  readonly type: "conf-change";
  readonly index: number;
  readonly term: number;
  readonly change: ConfChange;
}

/** One position of the replicated log. Immutable. */
export type Entry = NormalEntry | ConfChangeEntry;

/**
 * What one step of a configuration change does to one replica. `update` changes nothing in Raft.
 */
export type ConfChangeKind = "add-voter" | "add-learner" | "remove" | "update";

/** One step of a configuration change. */
export interface ConfChangeStep {
  readonly kind: ConfChangeKind;
  readonly replica: ReplicaId;
}

/**
 * How a change is carried out. `auto`: in one step where that is safe, else through a joint
 * configuration that is left automatically. `joint-implicit`: always joint, left automatically.
 * `joint-explicit`: always joint, left by a proposal of an empty `auto` change.
 */
export type ConfChangeTransition = "auto" | "joint-implicit" | "joint-explicit";

/**
 * A change of the configuration. Without any step (and with `auto`) it leaves a joint
 * configuration.
 */
export interface ConfChange {
  readonly transition: ConfChangeTransition;
  readonly changes: readonly ConfChangeStep[];
  /** Bytes for the application's own use. */
  readonly context?: Uint8Array;
}

/**
 * State that must be durable before any message that depends on it leaves. Only `commit` needs no
 * sync, since a replica can learn it again.
 */
export interface HardState {
  readonly term: number;
  /** The replica that got this replica's vote in `term`; `NO_REPLICA` for none. */
  readonly vote: ReplicaId;
  readonly commit: number;
}

/** The hard state of a new replica. */
export const EMPTY_HARD_STATE: HardState = { term: 0, vote: NO_REPLICA, commit: 0 };

/** A configuration as it is stored. `votersOutgoing` is empty unless the configuration is joint. */
export interface ConfState {
  readonly voters: readonly ReplicaId[];
  readonly learners: readonly ReplicaId[];
  readonly votersOutgoing: readonly ReplicaId[];
  /** Voters of the outgoing half that become learners when the joint configuration ends. */
  readonly learnersNext: readonly ReplicaId[];
  /** Whether the leader ends the joint configuration by itself. */
  readonly autoLeave: boolean;
}

/** The configuration of a replica that belongs to no group yet. */
export const EMPTY_CONF_STATE: ConfState = {
  voters: [],
  learners: [],
  votersOutgoing: [],
  learnersNext: [],
  autoLeave: false,
};

/**
 * The state at `index`, which replaces the log up to it. Index 0 never occurs in a real snapshot.
 */
export interface Snapshot {
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
  readonly data: EntryData | undefined;
}

/** A replica's role in its term. */
export type RoleName = "follower" | "pre-candidate" | "candidate" | "leader";

/** State that is informative and need not be stored. */
export interface SoftState {
  readonly leader: ReplicaId;
  readonly role: RoleName;
}

/**
 * Identifies a read. The caller chooses a number that is unique among its reads in flight, and a
 * new one for a retry.
 */
export type ReadContext = number;

/** A linearizable read may be served once the state machine has applied `index`. */
export interface ReadState {
  readonly index: number;
  readonly context: ReadContext;
}
