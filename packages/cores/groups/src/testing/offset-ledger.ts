import { assert, type TopicId } from "@stratalog/base";
import type { Group, GroupsState } from "../core/group.ts";
import { type PartitionKey, parsePartitionKey } from "../core/partition-key.ts";
import { pendingKeys } from "../core/pending-offsets.ts";

interface Sent {
  readonly key: PartitionKey;
  readonly offset: number;
  /** Of the open transaction; undefined once the offset is committed. */
  readonly producerId: number | undefined;
}

/** The oracle of one group's offsets: all that were accepted and not aborted, in their order. */
export class OffsetLedger {
  #sent: Sent[] = [];

  add(sent: Sent): void {
    this.#sent.push(sent);
  }

  end(producerId: number, isCommitted: boolean): void {
    this.#sent = this.#sent.flatMap((one) => {
      if (one.producerId !== producerId) return [one];
      return isCommitted ? [{ ...one, producerId: undefined }] : [];
    });
  }

  forgetTopic(topicId: TopicId): void {
    this.#sent = this.#sent.filter(({ key }) => parsePartitionKey(key).topicId !== topicId);
  }

  /** The last committed offset of a partition counts, and open ones after it are pending. */
  check(state: GroupsState, group: Group | undefined): void {
    const committed = new Map<PartitionKey, number>();
    let open: Sent[] = [];
    for (const one of this.#sent) {
      if (one.producerId !== undefined) open.push(one);
      else {
        committed.set(one.key, one.offset);
        open = open.filter(({ key }) => key !== one.key);
      }
    }
    const stored = Array.from(group?.offsets ?? [], ([key, { offset }]) => [key, offset]);
    checkSame("committed offsets", stored, committed);
    checkSame("pending partitions", pendingKeys(group), new Set(open.map(({ key }) => key)));
    const writers = new Set(open.map(({ producerId }) => producerId));
    checkSame("open transactions", state.pendingWriters.keys(), writers);
  }
}

function checkSame(what: string, actual: Iterable<unknown>, expected: Iterable<unknown>): void {
  const [is, must] = [actual, expected].map((all) => Array.from(all, String).toSorted().join(" "));
  assert(is === must, `the ${what} are ${is}, not ${must}`);
}
