import type { BrokerId } from "@stratalog/base";
import type { ControllerCommand } from "../controller-command.ts";
import type { PlacedGroup } from "../placed-group.ts";
import type { ChangeReason } from "../replica-set.ts";

/** A change of the brokers that hold the replicas of the Raft group `placed`. */
export interface ReplicaChange {
  readonly placed: PlacedGroup;
  readonly reason: ChangeReason;
  /** The preferred leader first. */
  readonly brokers: readonly BrokerId[];
  /** Those of `brokers` whose replica cannot run any more and is replaced by an empty one there. */
  readonly renewed: readonly BrokerId[];
}

/** A change that is needed and does not begin now. */
export interface DeferredChange {
  readonly placed: PlacedGroup;
  readonly reason: ChangeReason;
  /** waiting: it begins by itself. blocked: it needs an operator. */
  readonly state: "waiting" | "blocked";
  /** Brokers that lose a replica. */
  readonly from: readonly BrokerId[];
  /** Brokers that get one; empty until they are chosen. */
  readonly to: readonly BrokerId[];
  /** Why it does not begin, for people. */
  readonly detail: string;
}

/** The command that begins a change. It is refused when the group has changed since. */
export function wantCommand({ placed, ...change }: ReplicaChange): ControllerCommand {
  const { address, set } = placed;
  return { type: "want-replicas", address, revision: set.revision ?? 0, ...change };
}

/** Brokers that get a new replica by a change. */
export function receiversOf({ placed, brokers, renewed }: ReplicaChange): readonly BrokerId[] {
  const hasReplica = (id: BrokerId): boolean =>
    placed.set.replicas.some(({ brokerId }) => brokerId === id);
  return brokers.filter((id) => renewed.includes(id) || !hasReplica(id));
}

/** A change that has its brokers and waits to begin. */
export function waitingChange(change: ReplicaChange, detail: string): DeferredChange {
  const { placed, reason, brokers, renewed } = change;
  const from = placed.set.replicas
    .map(({ brokerId }) => brokerId)
    .filter((id) => renewed.includes(id) || !brokers.includes(id));
  return { placed, reason, state: "waiting", from, to: receiversOf(change), detail };
}
