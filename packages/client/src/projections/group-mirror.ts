import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { callCoordinator } from "../connection/group-calls.ts";
import { partitionName, type TopicPartition } from "../core/topic-partition.ts";

type Offsets = readonly (TopicPartition & { readonly offset: number })[];

/** Copies stored positions to a group from outside, for `waitForGroup` and the group's lag. */
export class GroupMirror {
  /** Resolves when the newest positions have been sent. */
  sending: Promise<void> | undefined;
  readonly #cluster: Cluster;
  readonly #groupId: string;
  readonly #signal: AbortSignal;
  /** What the group has got from this mirror, by the partition's name. */
  readonly #sent = new Map<string, number>();
  /** The positions of the last update, until they are sent. */
  #newest: Offsets | undefined;

  constructor(cluster: Cluster, groupId: string, signal: AbortSignal) {
    this.#cluster = cluster;
    this.#groupId = groupId;
    this.#signal = signal;
  }

  /** Takes the positions of all partitions, and commits those that the group does not have yet. */
  update(offsets: Offsets): void {
    this.#newest = offsets;
    this.sending ??= this.#sendNewest();
  }

  /**
   * Makes the next update commit every position. Call it regularly, because a late commit of
   * another instance can overwrite them.
   */
  forgetSent(): void {
    this.#sent.clear();
  }

  async #sendNewest(): Promise<void> {
    for (let offsets; (offsets = this.#newest) !== undefined;) {
      this.#newest = undefined;
      const isNew = (each: Offsets[number]): boolean =>
        this.#sent.get(partitionName(each)) !== each.offset;
      await this.#commit(offsets.filter(isNew));
    }
    this.sending = undefined;
  }

  async #commit(offsets: Offsets): Promise<void> {
    if (offsets.length === 0) return;
    const groupId = this.#groupId;
    const signal = this.#signal;
    for (const each of offsets) this.#sent.set(partitionName(each), each.offset);
    try {
      const call = { method: "commitOffsets", request: { groupId, offsets }, signal } as const;
      await callCoordinator(this.#cluster, groupId, call);
    } catch (thrown) {
      for (const each of offsets) this.#sent.delete(partitionName(each));
      const { code, message } = CodedError.from(thrown);
      const why =
        code === "UNKNOWN_MEMBER" ? "it has members, which do not keep time order" : message;
      const text = `projection ${groupId} cannot update the offsets of its group: ${why}`;
      if (!signal.aborted) this.#cluster.waits.note(`offsets of ${groupId}`, text, -Infinity);
    }
  }
}
