import {
  type BrokerId,
  type Clock,
  type ReplicaIdentity,
  replicaNumber,
  sleep,
  type Timers,
} from "@stratalog/base";

/** A group that this broker may lead. */
interface LedGroupHandle {
  readonly replicas: readonly ReplicaIdentity[];
  readonly group: {
    /** Raft id of this broker's replica. */
    readonly self: number;
    readonly role: string;
    transferLeadership(to: number): void;
  };
}

export interface TransferOptions {
  /** All groups that run here; called again in each round. */
  groups(): readonly LedGroupHandle[];
  /** Whether a broker can be reached now. */
  isUp(broker: BrokerId): boolean;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly timeoutMs: number;
}

/** Result for the leaderships of this broker. */
export interface TransferOutcome {
  /** Number of groups that this broker still leads. */
  readonly stillLed: number;
  /**
   * How many of those have another reachable replica that did not take over, for example because it
   * is behind or its disk hangs.
   */
  readonly notTaken: number;
}

/** Pause between two rounds. Each round checks which groups are still led here. */
const ROUND_MS = 50;
/** After this many rounds without a transfer the next replica is asked. */
const ROUNDS_PER_TARGET = 10;

/**
 * Transfers the leaderships of this broker to other replicas, so that clients are redirected
 * instead of waiting for an election. Ends when no other replica can be reached or at the timeout.
 */
export async function transferLeaderships(options: TransferOptions): Promise<TransferOutcome> {
  const { clock, timers } = options;
  const deadlineMs = clock.monotonicMs() + options.timeoutMs;
  for (let round = 0; ; round++) {
    const ledGroups = options.groups().filter(({ group }) => group.role === "leader");
    const movable = ledGroups.filter((handle) => targetsOf(handle, options).length > 0);
    if (movable.length === 0 || clock.monotonicMs() >= deadlineMs) {
      return { stillLed: ledGroups.length, notTaken: movable.length };
    }
    if (round % ROUNDS_PER_TARGET === 0) transfer(movable, options, round / ROUNDS_PER_TARGET);
    await sleep(timers, ROUND_MS);
  }
}

/** Distributes the groups among the replicas that can take over. */
function transfer(
  groups: readonly LedGroupHandle[],
  options: TransferOptions,
  attempt: number,
): void {
  for (const [index, handle] of groups.entries()) {
    const targets = targetsOf(handle, options);
    const target = targets[(index + attempt) % targets.length];
    if (target !== undefined) handle.group.transferLeadership(target);
  }
}

function targetsOf({ replicas, group }: LedGroupHandle, options: TransferOptions): number[] {
  return replicas
    .filter((replica) => replicaNumber(replica) !== group.self && options.isUp(replica.brokerId))
    .map(replicaNumber);
}
