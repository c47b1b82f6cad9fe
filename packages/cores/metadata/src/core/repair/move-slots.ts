import type { BrokerId } from "@stratalog/base";
import type { PlacedGroup } from "../placed-group.ts";
import { brokersOf, type ChangeReason, joiningReplicas } from "../replica-set.ts";
import { Tally } from "./broker-loads.ts";
import { type ClusterHealth, hasMajority } from "./cluster-health.ts";
import { isRepair } from "./findings.ts";
import { receiversOf, type ReplicaChange } from "./replica-change.ts";

/** A change that copies less than this costs round trips, not bandwidth. */
const SMALL_BYTES = 1024 * 1024;
/** The part of a slot that such a small change takes. */
const SMALL_SLOT_SHARE = 1 / 8;

/**
 * Limits concurrent copies of logs. Each broker has `movesMax` slots for incoming copies, and as
 * many for outgoing ones. A repair (of a lost or damaged replica) competes only with other repairs,
 * so that a long copy for balancing does not hold it up.
 */
export class MoveSlots {
  readonly #health: ClusterHealth;
  readonly #movesMax: number;
  readonly #all = { incoming: new Tally(), outgoing: new Tally() };
  readonly #repairs = { incoming: new Tally(), outgoing: new Tally() };

  /**
   * Takes the slots of the changes under way. A stalled change takes none: its group has no
   * majority, or one of its new replicas is in trouble.
   */
  constructor(health: ClusterHealth, groups: readonly PlacedGroup[], movesMax: number) {
    this.#health = health;
    this.#movesMax = movesMax;
    for (const placed of groups) {
      const { group, set } = placed;
      if (set.wanted === undefined || !hasMajority(health, group, set.replicas)) continue;
      const joining = joiningReplicas(set);
      if (joining.some((replica) => health.troubleOf(group, replica) !== undefined)) continue;
      this.#take(placed, brokersOf(joining), set.wanted.reason);
    }
  }

  /** Takes the slots of a change, or returns a broker that has none left. */
  reserve(change: ReplicaChange): BrokerId | undefined {
    const { placed, reason } = change;
    const receivers = receiversOf(change);
    const { incoming, outgoing } = isRepair(reason) ? this.#repairs : this.#all;
    const busy =
      receivers.find((id) => incoming.of(id) >= this.#movesMax) ??
      this.#source(placed).find((id) => outgoing.of(id) >= this.#movesMax);
    // Every other change depends on the controller, so a change of its group (no topic) never
    // waits.
    if (busy !== undefined && placed.topic !== undefined) return busy;
    this.#take(placed, receivers, reason);
    return undefined;
  }

  #take(placed: PlacedGroup, receivers: readonly BrokerId[], reason: ChangeReason): void {
    const isSmall = receivers.length * this.#health.sizeBytesOf(placed.group) < SMALL_BYTES;
    const share = isSmall ? SMALL_SLOT_SHARE : 1;
    for (const slots of isRepair(reason) ? [this.#all, this.#repairs] : [this.#all]) {
      slots.incoming.add(receivers, share);
      slots.outgoing.add(this.#source(placed), share);
    }
  }

  /**
   * The broker that new replicas copy from, as a list of at most one: the first without trouble.
   */
  #source({ group, set }: PlacedGroup): readonly BrokerId[] {
    const good = set.replicas.filter((each) => this.#health.troubleOf(group, each) === undefined);
    return brokersOf(good.slice(0, 1));
  }
}
