import { FIRST_RECORD_METADATA, type GroupId, type MemberId, type TopicId } from "@stratalog/base";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { describeGroup } from "./describe.ts";
import { emptyGroups, type Group, type GroupsState, isLaterPartition } from "./group.ts";
import type { TopicsFollowed } from "./commands/topics-changed.ts";
import { type GroupCommand, handleGroupCommand } from "./group-command.ts";
import { toPartitionKey } from "./partition-key.ts";
import { replayGroups } from "./replay.ts";
import { groupsFormat } from "./snapshot.ts";
import type { TopicsView } from "./topics-view.ts";

const { decodeSnapshot, encodeSnapshot } = groupsFormat;

const GROUP = "billing" as GroupId;
const A = "00000000-0000-4000-8000-00000000000a" as MemberId;
const B = "00000000-0000-4000-8000-00000000000b" as MemberId;
const DAY_MS = 86_400_000;

let state: GroupsState;
let nowMs: number;
let topics: Map<string, number>;
/** Distinguishes a topic from an earlier one with the same name. */
let made: Map<string, string>;

beforeEach(() => {
  state = emptyGroups();
  nowMs = 1_700_000_000_000;
  topics = new Map([["orders", 3]]);
  made = new Map();
});

function id(name: string): TopicId {
  return `topic-${made.get(name) ?? name}` as TopicId;
}

const view: TopicsView = {
  byName: (name) => {
    const partitionCount = topics.get(name);
    return partitionCount === undefined ? undefined : { topicId: id(name), partitionCount };
  },
  matches: () => false,
  namesWithPrefix: (prefix) => {
    return [...topics.keys()].filter((name) => name.startsWith(prefix)).toSorted();
  },
};

function attempt(command: GroupCommand): string {
  const result = handleGroupCommand(state, command, { nowMs, topics: view });
  if (!result.ok) return result.code;
  state = result.records.reduce(replayGroups, state);
  return "accepted";
}

function join(
  memberId: MemberId,
  subscriptions: { readonly topics?: string[]; readonly prefixes?: string[]; fromFirst?: boolean },
  groupId = GROUP,
): string {
  return attempt({
    type: "join",
    groupId,
    memberId,
    memberEpoch: 0,
    revision: 0,
    clientId: "test",
    topics: subscriptions.topics ?? [],
    prefixes: subscriptions.prefixes ?? [],
    sessionTimeoutMs: 45_000,
    rebalanceTimeoutMs: 60_000,
    assignor: "uniform",
    owned: new Set(),
    newTopicsFromFirst: subscriptions.fromFirst ?? false,
  });
}

function change(name: string, partitionCount: number): void {
  topics.set(name, partitionCount);
  attempt({ type: "topics-changed", deleted: [] });
}

function group(): Group {
  const found = state.groups.get(GROUP);
  if (found === undefined) throw new Error("no group");
  return found;
}

/** Partitions of a topic that count as newer. */
function later(name: string): number[] {
  const all = Array.from({ length: topics.get(name) ?? 0 }, (_, partition) => partition);
  return all.filter((partition) => isLaterPartition(group(), id(name), partition));
}

describe("a subscription by prefix", () => {
  it("includes existing and future topics", () => {
    join(A, { prefixes: ["shop."] });
    expect(describeGroup(group()).members[0]?.owned).toEqual([]);
    change("shop.orders", 2);
    change("other", 2);
    expect(describeGroup(group()).members[0]).toMatchObject({
      topics: [],
      prefixes: ["shop."],
      owned: [{ topic: "shop.orders", partitions: [0, 1] }],
    });
    change("shop.payments", 1);
    expect(describeGroup(group()).members[0]?.owned).toHaveLength(2);
  });

  it("can be combined with names, and shares partitions with members that subscribe by name", () => {
    change("orders.archive", 1);
    join(A, { topics: ["orders"] });
    join(B, { topics: ["orders"], prefixes: ["orders"] });
    const targets = describeGroup(group()).members.map(({ target }) => target);
    expect(targets[1]).toContainEqual({ topic: "orders.archive", partitions: [0] });
    expect(targets[0]).toHaveLength(1);
  });

  it("is refused when a prefix is empty or too long", () => {
    expect(join(A, { prefixes: [""] })).toBe("INVALID_REQUEST");
    expect(join(A, { prefixes: ["p".repeat(256)] })).toBe("INVALID_REQUEST");
  });
});

describe("partitions that were added after the group began to read their topic", () => {
  it("are distinguished from the first ones", () => {
    join(A, { topics: ["orders"] });
    expect(later("orders")).toEqual([]);
    change("orders", 5);
    expect(later("orders")).toEqual([3, 4]);
  });

  it("are distinguished also when the group was empty as they were added, and after a snapshot", () => {
    join(A, { topics: ["orders"] });
    attempt({ type: "leave", groupId: GROUP, memberId: A });
    change("orders", 4);
    const loaded = decodeSnapshot(encodeSnapshot(state));
    if (loaded.ok) state = loaded.value;
    join(B, { topics: ["orders"] });
    expect(later("orders")).toEqual([3]);
  });

  it("are all partitions of a topic that a member was waiting for", () => {
    join(A, { topics: ["orders", "late"], prefixes: ["shop."] });
    topics.set("late", 2);
    topics.set("shop.x", 2);
    // Another member joins before the coordinator sees the changed topics.
    join(B, { topics: ["late"] });
    expect(later("late")).toEqual([0, 1]);
    expect(later("shop.x")).toEqual([0, 1]);
  });

  it("do not include partitions of a topic that the group begins to read only now", () => {
    change("payments", 2);
    join(A, { topics: ["orders"] });
    join(B, { topics: ["orders", "payments"] });
    expect(later("payments")).toEqual([]);
  });

  it("are forgotten with the topic", () => {
    join(A, { topics: ["orders"] });
    attempt({ type: "topics-changed", deleted: [id("orders")] });
    expect(group().begun.size).toBe(0);
  });
});

describe("a member that reads new topics from their first record", () => {
  const BOTH = { topics: ["orders", "payments"], fromFirst: true };

  function commitFromOutside(topic: string, offset: number, metadata = ""): void {
    const offsets = [{ topic, partition: 0, offset, metadata }];
    expect(attempt({ type: "commit-offsets", groupId: GROUP, offsets })).toBe("accepted");
  }

  beforeEach(() => void topics.set("payments", 2));

  it("begins a further topic in its join, and no topic that the group has begun", () => {
    join(A, { topics: ["orders"] });
    join(B, BOTH);
    expect([later("orders"), later("payments")]).toEqual([[], [0, 1]]);
  });

  it("begins the topics that it has claimed before its join", () => {
    commitFromOutside("orders", 0, FIRST_RECORD_METADATA);
    join(A, BOTH);
    expect([later("orders"), later("payments")]).toEqual([
      [0, 1, 2],
      [0, 1],
    ]);
  });

  it("begins no topic of a group whose offsets have all come from outside", () => {
    commitFromOutside("orders", 5);
    join(A, BOTH);
    expect([later("orders"), later("payments")]).toEqual([[], []]);
  });

  it("begins no topic in which the group has an offset", () => {
    join(A, { topics: ["orders"] });
    attempt({ type: "leave", groupId: GROUP, memberId: A });
    commitFromOutside("payments", 5);
    join(A, BOTH);
    expect(later("payments")).toEqual([]);
  });

  it("begins a topic again once its offsets have been deleted", () => {
    join(A, { topics: BOTH.topics });
    attempt({ type: "leave", groupId: GROUP, memberId: A });
    commitFromOutside("orders", 5);
    commitFromOutside("payments", 5);
    const partitions = [{ topic: "payments", partitions: [0, 1] }];
    attempt({ type: "delete-offsets", groupId: GROUP, partitions, readByClassic: [] });
    join(A, BOTH);
    expect([later("orders"), later("payments")]).toEqual([[], [0, 1]]);
  });
});

describe("offsets of a topic without subscribers", () => {
  const expire = { type: "expire-groups" as const, retentionMs: 7 * DAY_MS };

  it("expire a retention after the last commit, and the others stay", () => {
    topics.set("payments", 2);
    join(A, { topics: ["orders", "payments"] });
    const member = { memberId: A, memberEpoch: 1 };
    const offset = { partition: 1, offset: 5, metadata: "" };
    const offsets = ["orders", "payments"].map((topic) => ({ topic, ...offset }));
    attempt({ type: "commit-offsets", groupId: GROUP, member, offsets });
    join(A, { topics: ["orders"] });
    nowMs += 7 * DAY_MS - 1;
    attempt(expire);
    expect(group().offsets.size).toBe(2);
    nowMs += 1;
    attempt({ ...expire, kept: { groupCount: 0, offsetCount: 0 } });
    expect(group().offsets.size).toBe(2);
    attempt(expire);
    expect([...group().offsets.values()].map(({ topic }) => topic)).toEqual(["orders"]);
    expect([...group().begun.keys()]).toEqual([id("orders")]);
  });

  it("stay while their topic is deleted and can be restored", () => {
    join(A, { topics: ["orders"] });
    const member = { memberId: A, memberEpoch: 1 };
    const offsets = [{ topic: "orders", partition: 1, offset: 5, metadata: "" }];
    attempt({ type: "commit-offsets", groupId: GROUP, member, offsets });
    nowMs += 8 * DAY_MS;
    topics.delete("orders");
    attempt({ type: "topics-changed", deleted: [] });
    const expiry = (isRestorable: boolean) =>
      handleGroupCommand(state, expire, {
        nowMs,
        topics: { ...view, isRestorable: () => isRestorable },
      });
    expect(expiry(true)).toMatchObject({ records: [] });
    expect(expiry(false)).toMatchObject({ response: { withOffsets: [GROUP] } });
  });
});

describe("many groups that want many topics", () => {
  const groupIds = Array.from({ length: 30 }, (_, number) => `group-${number + 10}` as GroupId);

  /** Updates all groups; returns the size of each run's records. */
  function follow(deleted: readonly TopicId[] = []): readonly number[] {
    let from: GroupId | undefined;
    const sizes: number[] = [];
    do {
      const rest = from === undefined ? {} : { from };
      const command = { type: "topics-changed", deleted, ...rest } as const;
      const result = handleGroupCommand(state, command, { nowMs, topics: view });
      if (!result.ok) throw new Error(result.message);
      sizes.push(JSON.stringify(result.records).length);
      state = result.records.reduce(replayGroups, state);
      from = (result.response as TopicsFollowed).next;
    } while (from !== undefined);
    return sizes;
  }

  it("are updated in several runs for a new topic, and for the deletion of all", () => {
    for (let number = 0; number < 300; number++) topics.set(`shop.${number}`, 1);
    for (const groupId of groupIds) join(A, { prefixes: ["shop."] }, groupId);
    topics.set("shop.new", 1);
    expect(Math.max(...follow())).toBeLessThan(1_000_000);
    for (const groupId of groupIds) {
      expect(state.groups.get(groupId)?.topics.has(id("shop.new"))).toBe(true);
    }
    const deleted = [...topics.keys()].map(id);
    topics.clear();
    expect(Math.max(...follow(deleted))).toBeLessThan(200_000);
    expect([...state.groups.values()].every((one) => one.topics.size === 0)).toBe(true);
  });

  it("are searched for deleted topics in several runs", () => {
    const offsets = [{ topic: "orders", partition: 0, offset: 5, metadata: "" }];
    for (let number = 0; number < 12_000; number++) {
      attempt({ type: "commit-offsets", groupId: `reader-${number}` as GroupId, offsets });
    }
    expect(follow([id("payments")]).length).toBeGreaterThan(1);
  });

  it("are updated in several runs for a topic with many partitions", () => {
    topics.set("large", 1_999);
    for (const groupId of groupIds) join(A, { topics: ["large"] }, groupId);
    topics.set("large", 2_000);
    expect(Math.max(...follow())).toBeLessThan(100_000);
    const counts = groupIds.map(
      (groupId) => state.groups.get(groupId)?.members.get(A)?.assigned.size,
    );
    expect(counts).toEqual(groupIds.map(() => 2_000));
  });
});

describe("a topic that is deleted", () => {
  function commit(...names: string[]): string {
    const offsets = names.map((topic) => ({ topic, partition: 0, offset: 5, metadata: "" }));
    const member = { memberId: A, memberEpoch: 1 };
    return attempt({ type: "commit-offsets", groupId: GROUP, member, offsets });
  }

  it("does not prevent its readers from committing offsets of other topics", () => {
    change("payments", 1);
    join(A, { topics: ["orders", "payments"] });
    topics.delete("payments");
    expect(commit("orders", "payments")).toBe("accepted");
    attempt({ type: "topics-changed", deleted: [id("payments")] });
    expect([...group().offsets.keys()]).toEqual([`${id("orders")}:0`]);
    // The member still has to give it up, and commits before it does.
    expect(commit("orders", "payments")).toBe("accepted");
    expect(commit("payments")).toBe("accepted");
    expect([...group().offsets.keys()]).toEqual([`${id("orders")}:0`]);
    expect(group().members.get(A)?.revoking.size).toBe(1);
    report();
    expect(commit("payments")).toBe("UNKNOWN_TOPIC_OR_PARTITION");
  });

  it("does not do so either when a new topic has the same name", () => {
    change("payments", 1);
    join(A, { topics: ["orders", "payments"] });
    made.set("payments", "second");
    expect(commit("orders", "payments")).toBe("accepted");
    attempt({ type: "topics-changed", deleted: ["topic-payments" as TopicId] });
    expect([...group().offsets.keys()]).toEqual([`${id("orders")}:0`]);
    expect(commit("orders", "payments")).toBe("accepted");
    report();
    expect([...group().offsets.keys()]).toEqual([`${id("orders")}:0`]);
    expect(
      group()
        .members.get(A)
        ?.assigned.has(toPartitionKey(id("payments"), 0)),
    ).toBe(true);
  });

  it("does not hide that a commit names another member's partition of the same number", () => {
    change("payments", 1);
    join(A, { topics: ["payments"] });
    join(B, { topics: ["orders"] });
    topics.delete("payments");
    attempt({ type: "topics-changed", deleted: [id("payments")] });
    expect(commit("orders")).toBe("FENCED_MEMBER_EPOCH");
  });

  it("does not hide that a commit names a partition that the member's other topic lacks", () => {
    topics = new Map([["payments", 3]]);
    join(A, { topics: ["orders", "payments"] });
    change("orders", 2);
    topics.delete("payments");
    attempt({ type: "topics-changed", deleted: [id("payments")] });
    expect(commitAll(3)).toBe("UNKNOWN_TOPIC_OR_PARTITION");
  });

  it("is looked for once in a commit, however many of its partitions that names", () => {
    topics.set("orders", 100);
    join(A, { topics: ["orders"] });
    topics.delete("orders");
    const ofGroup = vi.spyOn(group().topics, "values");
    expect(commitAll(100)).toBe("accepted");
    expect(ofGroup).toHaveBeenCalledTimes(1);
    attempt({ type: "topics-changed", deleted: [id("orders")] });
    const revoking = vi.spyOn(group().members.get(A)!.revoking, "keys");
    expect(commitAll(100)).toBe("accepted");
    expect(revoking).toHaveBeenCalledTimes(1);
  });

  function commitAll(partitionCount: number): string {
    const offsets = Array.from({ length: partitionCount }, (_, partition) => {
      return { topic: "orders", partition, offset: 5, metadata: "" };
    });
    const member = { memberId: A, memberEpoch: 1 };
    return attempt({ type: "commit-offsets", groupId: GROUP, member, offsets });
  }

  function report(): void {
    const { revision, assigned } = group().members.get(A)!;
    const owned = new Set(assigned.keys());
    attempt({ type: "report", groupId: GROUP, memberId: A, memberEpoch: 1, revision, owned });
  }
});
