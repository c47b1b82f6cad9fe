import { Semaphore } from "@stratalog/base";
import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import type { WalBatch } from "../../core/wal-batch.ts";
import type { GroupEntry } from "../groups/group-entry.ts";
import type { LogStoreSettings } from "../store-options.ts";

/** Segments that are written and synced at once, so that the disk can merge their cache flushes. */
const CONCURRENCY = 12;

/**
 * Writes large appends once. Before a batch of the write-ahead log (WAL) is written, each group
 * with at least `walBypassBytes` in it writes its frames to its segment and syncs it. The batch then
 * carries only their headers and the segment's new bounds. The frames count once that batch is
 * durable, like all others.
 */
export class WalBypass {
  readonly #settings: LogStoreSettings;
  readonly #groups: ReadonlyMap<number, GroupEntry>;
  readonly #semaphore = new Semaphore(CONCURRENCY);

  constructor(settings: LogStoreSettings, groups: ReadonlyMap<number, GroupEntry>) {
    this.#settings = settings;
    this.#groups = groups;
  }

  /** Takes the large groups' payloads out of a closed batch; undefined when it has no such group. */
  divert(batch: WalBatch): Promise<void> | undefined {
    const { walBypassBytes } = this.#settings;
    if (walBypassBytes === 0) return undefined;
    const groups = batch.groupsWith(walBypassBytes);
    return groups.length === 0 ? undefined : this.#divert(batch, groups);
  }

  async #divert(batch: WalBatch, groups: readonly number[]): Promise<void> {
    const placed = new Map<number, readonly SegmentInfo[]>();
    const stage = async (group: number): Promise<void> => {
      const entry = this.#groups.get(group);
      if (entry === undefined || entry.isDropped) return;
      const segments = await entry.writer.stage(batch.batch);
      if (segments !== undefined) placed.set(group, segments);
    };
    await Promise.all(groups.map((group) => this.#semaphore.run(() => stage(group))));
    batch.leaveOutPayloads(placed);
  }
}
