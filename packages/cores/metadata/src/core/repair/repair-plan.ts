import type { MetadataImage } from "../image.ts";
import { allGroups } from "../placed-group.ts";
import { balance } from "./balance.ts";
import { BrokerLoads } from "./broker-loads.ts";
import type { ClusterHealth } from "./cluster-health.ts";
import { FILLING_USE } from "./disk-loads.ts";
import { findFaults } from "./findings.ts";
import { MoveSlots } from "./move-slots.ts";
import { remedy } from "./remedy.ts";
import { type DeferredChange, type ReplicaChange, waitingChange } from "./replica-change.ts";

/** What a plan may do. */
export interface RepairPolicy {
  /** Copies into one broker, and out of one, at a time. */
  readonly movesMax: number;
  /**
   * When balancing may begin. steady: once every broker has been up for a while. now: as soon as
   * every broker is up. Only "now" also evens out disks that are not filling up.
   */
  readonly balancing: "off" | "steady" | "now";
}

/** The changes to begin now, and those that are left. Both are in the order of their urgency. */
export interface RepairPlan {
  readonly changes: readonly ReplicaChange[];
  readonly pending: readonly DeferredChange[];
}

/**
 * Compares the replicas of all groups with what they should be. A plan depends on no earlier one,
 * so a new controller continues where the previous controller stopped.
 */
export function planRepairs(
  image: MetadataImage,
  health: ClusterHealth,
  { movesMax, balancing }: RepairPolicy,
): RepairPlan {
  const groups = allGroups(image);
  const loads = new BrokerLoads(image, health, groups);
  const slots = new MoveSlots(health, groups, movesMax);
  const changes: ReplicaChange[] = [];
  const pending: DeferredChange[] = [];
  const schedule = (change: ReplicaChange): void => {
    const busy = slots.reserve(change);
    if (busy === undefined) changes.push(change);
    else pending.push(waitingChange(change, `broker ${busy} finishes other moves first`));
  };

  const findings = findFaults(image, health, groups);
  for (const finding of findings) {
    const outcome = remedy(loads, finding);
    // Only a deferred change has a `state`.
    if ("state" in outcome) {
      pending.push(outcome);
      continue;
    }
    // Later choices of brokers must count this change, even if it waits for a slot.
    loads.apply(outcome);
    schedule(outcome);
  }

  // Balancing yields to repairs, but not to blocked ones, which need an operator.
  const isRepairing = changes.length > 0 || pending.some(({ state }) => state === "waiting");
  if (balancing === "off" || isRepairing) return { changes, pending };
  const faulty = new Set(findings.map(({ placed }) => placed));
  const unready = loads.brokers.find(
    (id) =>
      !loads.isAvailable(id) || (balancing === "steady" && health.brokerOf(id).state === "up"),
  );
  const healthy = groups.filter((placed) => !faulty.has(placed));
  const useMax = balancing === "now" ? loads.disks.unevenUse : FILLING_USE;
  for (const change of balance(loads, healthy, useMax)) {
    if (unready === undefined) schedule(change);
    else pending.push(waitingChange(change, `broker ${unready} is down, drained or just started`));
  }
  return { changes, pending };
}
