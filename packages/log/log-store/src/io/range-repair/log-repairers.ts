import type { GroupNumber } from "@stratalog/base";
import type { GroupEntry, StoreDependencies } from "../groups/group-entry.ts";
import { LogRepairer } from "./log-repairer.ts";

/** The repairers of a store's logs. */
export class LogRepairers {
  readonly #store: StoreDependencies;
  readonly #groups: ReadonlyMap<number, GroupEntry>;

  constructor(store: StoreDependencies, groups: ReadonlyMap<number, GroupEntry>) {
    this.#store = store;
    this.#groups = groups;
  }

  /** Undefined unless the group is a partition with a log here. */
  of(group: GroupNumber): LogRepairer | undefined {
    const entry = this.#groups.get(group);
    const isRepairable = entry?.descriptor.kind === "partition" && !entry.isDropped;
    return isRepairable ? new LogRepairer(entry, this.#store) : undefined;
  }

  /** Names each group that needs a repair: those from before the start at once, then new ones. */
  watch(listener: (group: GroupNumber) => void): void {
    this.#store.onHoles = (number) => {
      const group = this.#groups.get(number)?.descriptor.group;
      if (group !== undefined && this.of(group)?.isNeeded === true) listener(group);
    };
    for (const number of this.#groups.keys()) this.#store.onHoles(number);
  }
}
