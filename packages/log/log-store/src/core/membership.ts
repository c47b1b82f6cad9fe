import { isCount } from "./group-descriptor.ts";

/**
 * The members of a group after the configuration frame at `index`. The index may lie below the
 * log's start, and above its end: a snapshot or a log copy brings the sender's newest membership.
 */
export interface StoredMembership {
  readonly confState: {
    readonly voters: readonly number[];
    readonly learners: readonly number[];
    readonly votersOutgoing: readonly number[];
    readonly learnersNext: readonly number[];
    readonly autoLeave: boolean;
  };
  readonly index: number;
  /** Number of the controller's decision about the replicas that caused this frame. */
  readonly revision: number;
}

/** Parses a membership from JSON; undefined when a field is missing or has another type. */
export function parseMembership(value: unknown): StoredMembership | undefined {
  const { confState, index, revision } = fieldsOf(value);
  const { voters, learners, votersOutgoing, learnersNext, autoLeave } = fieldsOf(confState);
  if (!isCount(index) || !isCount(revision) || typeof autoLeave !== "boolean") return undefined;
  if (!isReplicaList(voters) || !isReplicaList(learners)) return undefined;
  if (!isReplicaList(votersOutgoing) || !isReplicaList(learnersNext)) return undefined;
  return {
    confState: { voters, learners, votersOutgoing, learnersNext, autoLeave },
    index,
    revision,
  };
}

function fieldsOf(value: unknown): Partial<Record<string, unknown>> {
  return typeof value === "object" ? { ...value } : {};
}

function isReplicaList(value: unknown): value is readonly number[] {
  return Array.isArray(value) && value.every(isCount);
}
