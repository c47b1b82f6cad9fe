import type { GroupNumber } from "@stratalog/base";
import type { LocalBroker } from "../local-broker.ts";
import { erasingPartitions } from "./erasure-check.ts";

/**
 * Knows whether the write-ahead log may have records of a topic with erasure that has left this
 * broker. The metadata no longer names a purged topic, so its groups are remembered here.
 */
export class StaleWal {
  readonly #local: LocalBroker;
  readonly #groups = new Set<GroupNumber>();

  /** The stored metadata still has the topics that were purged while this broker was down. */
  constructor(local: LocalBroker) {
    this.#local = local;
    this.#addPlaced();
  }

  add(group: GroupNumber): void {
    this.#groups.add(group);
  }

  check(): boolean {
    const { logs } = this.#local;
    this.#addPlaced();
    const gone = [...this.#groups].filter((group) => logs.group(group) === undefined);
    for (const group of gone) if (!logs.leftovers.mayBeInWal(group)) this.#groups.delete(group);
    return gone.some((group) => this.#groups.has(group));
  }

  #addPlaced(): void {
    for (const { group } of erasingPartitions(this.#local)) this.#groups.add(group);
  }
}
