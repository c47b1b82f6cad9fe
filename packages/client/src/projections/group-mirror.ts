import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { callCoordinator } from "../connection/group-calls.ts";
import type { TopicPartition } from "../core/topic-partition.ts";

type Offsets = readonly (TopicPartition & { readonly offset: number })[];

/** Copies stored positions to a group from outside, for `waitForGroup` and the group's lag. */
export class GroupMirror {
  readonly #cluster: Cluster;
  readonly #groupId: string;
  readonly #signal: AbortSignal;
  #newest: Offsets | undefined;
  /** Resolves when the newest positions have been sent. */
  sending: Promise<void> | undefined;

  constructor(cluster: Cluster, groupId: string, signal: AbortSignal) {
    this.#cluster = cluster;
    this.#groupId = groupId;
    this.#signal = signal;
  }

  /** Call it regularly: a commit can fail, or be overwritten by a late one of another instance. */
  set(offsets: Offsets): void {
    this.#newest = offsets;
    this.sending ??= this.#send();
  }

  async #send(): Promise<void> {
    const [groupId, signal] = [this.#groupId, this.#signal];
    for (let offsets; (offsets = this.#newest) !== undefined; ) {
      this.#newest = undefined;
      const call = { method: "commitOffsets", request: { groupId, offsets }, signal } as const;
      await callCoordinator(this.#cluster, groupId, call).catch((thrown: unknown) => {
        const { code, message } = CodedError.from(thrown);
        const why =
          code === "UNKNOWN_MEMBER" ? "it has members, which do not keep time order" : message;
        const text = `projection ${groupId} cannot update the offsets of its group: ${why}`;
        if (!signal.aborted) this.#cluster.waits.note(`offsets of ${groupId}`, text, -Infinity);
      });
    }
    this.sending = undefined;
  }
}
