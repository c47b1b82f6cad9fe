import type { GroupNumber } from "@stratalog/base";
import type { SimNode } from "../kernel/sim-node.ts";
import type { MachineState } from "./sim-machine.ts";

/** The snapshots of one machine's state machines. Each is durable some time after `put`. */
export class SnapshotShelf {
  readonly #node: SimNode;
  readonly #latencyMs: () => number;
  readonly #stored = new Map<GroupNumber, MachineState>();
  readonly #owners = new Map<GroupNumber, number | undefined>();

  constructor(node: SimNode, latencyMs: () => number) {
    this.#node = node;
    this.#latencyMs = latencyMs;
  }

  /**
   * Makes a replica the owner of a group's snapshot, and deletes the previous owner's snapshot.
   * False when the replica is the owner already.
   */
  assign(group: GroupNumber, replica: number | undefined): boolean {
    if (this.#owners.get(group) === replica) return false;
    this.#owners.set(group, replica);
    this.#stored.delete(group);
    return true;
  }

  get(group: GroupNumber): MachineState | undefined {
    return this.#stored.get(group);
  }

  /**
   * Stores a snapshot unless there is a later one; `done` runs once it is durable. If the owner
   * changes meanwhile, the snapshot is dropped and `done` never runs.
   */
  put(group: GroupNumber, state: MachineState, done: () => void): void {
    const owner = this.#owners.get(group);
    this.#node.schedule(this.#latencyMs(), () => {
      if (this.#owners.get(group) !== owner) return;
      if ((this.get(group)?.index ?? 0) < state.index) this.#stored.set(group, state);
      done();
    });
  }
}
