import type { BrokerId } from "@stratalog/base";

/** A topic, and the partitions of the groups' topic in which to look for states of it. */
export interface StatesQuery {
  readonly topicId: string;
  /** Whether only states count that are stored in the topic, and not those computed from it. */
  readonly isStore: boolean;
  readonly partitions: readonly number[];
}

/** Asks coordinators about the states of transforms. It checks no rights. */
export interface GroupStates {
  /** The groups that keep states of the topic. Rejects unless the broker leads all partitions. */
  findGroups(
    leader: BrokerId,
    query: StatesQuery,
    options: { readonly timeoutMs: number },
  ): Promise<readonly string[]>;
}
