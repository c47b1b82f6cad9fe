import { assert, type GroupId, type MemberId, type TopicId } from "@stratalog/base";
import type { CommitOffsets } from "../core/commands/commit-offsets.ts";
import { isIdlePoll, type Polled } from "../core/commands/poll.ts";
import { emptyGroups, type Group, type GroupsState, wantsTopic } from "../core/group.ts";
import {
  type GroupCommand,
  type GroupResponse,
  handleGroupCommand,
} from "../core/group-command.ts";
import { ownersOf } from "../core/owned-partitions.ts";
import { type PartitionKey, parsePartitionKey, toPartitionKey } from "../core/partition-key.ts";
import { replayGroups } from "../core/replay.ts";
import { groupsFormat } from "../core/snapshot.ts";
import type { AssignorName } from "../core/group.ts";
import { ModelMember } from "./model-member.ts";
import { ModelPoller } from "./model-poller.ts";
import { OffsetLedger } from "./offset-ledger.ts";
import { checkMoves } from "./sticky-oracle.ts";

const { decodeSnapshot, encodeSnapshot, recordFromJson, recordToJson } = groupsFormat;

const GROUP = "billing" as GroupId;
/** No member has a regular expression. */
const noPatterns = { matches: () => false };
const SETTLE_ROUNDS_MAX = 60;
/** Rounds without a change after which every member has acted on all that it heard. */
const QUIET_ROUNDS = 3;
const SETTINGS = { clientId: "model", sessionTimeoutMs: 45_000, rebalanceTimeoutMs: 60_000 };

/** One group, its coordinator, its members and all messages between them. */
export class GroupWorld {
  state: GroupsState = emptyGroups();
  nowMs = 1_000;
  readonly members: readonly ModelMember[] = [1, 2, 3, 4].map((number) => new ModelMember(number));
  readonly pollers: readonly ModelPoller[] = [1, 2, 3, 4].map((number) => new ModelPoller(number));
  readonly topics = new Map<string, { topicId: TopicId; partitionCount: number }>();
  /** The member that could commit for a partition in an epoch; never two in a whole history. */
  readonly #ownersAtEpochs = new Map<string, string>();
  readonly #assignor: AssignorName;
  /** Members that have opened a stream to the present coordinator. */
  readonly #streamed = new Set<MemberId>();
  readonly #ledger = new OffsetLedger();
  #topicNumber = 0;

  constructor(assignor: AssignorName) {
    this.#assignor = assignor;
    this.setTopic("a", 5);
  }

  get group(): Group | undefined {
    return this.state.groups.get(GROUP);
  }

  /** Creates a topic or adds partitions to it. */
  setTopic(name: string, partitionCount: number): void {
    const known = this.topics.get(name);
    this.#topicNumber += known === undefined ? 1 : 0;
    const topicId = known?.topicId ?? (`topic-${name}-${this.#topicNumber}` as TopicId);
    const count = Math.max(partitionCount, known?.partitionCount ?? 0);
    this.topics.set(name, { topicId, partitionCount: count });
    this.run({ type: "topics-changed", deleted: [] });
  }

  deleteTopic(name: string): void {
    const topic = this.topics.get(name);
    this.topics.delete(name);
    const deleted = topic === undefined ? [] : [topic.topicId];
    for (const topicId of deleted) this.#ledger.forgetTopic(topicId);
    this.run({ type: "topics-changed", deleted });
  }

  /** Handles a command like the leader; returns the code of a refusal. */
  run(command: GroupCommand): string | undefined {
    const outcome = this.#handle(command);
    return typeof outcome === "string" ? outcome : undefined;
  }

  #handle(command: GroupCommand): GroupResponse | string {
    this.nowMs += 1_000;
    const before = this.state;
    const topics = {
      ...noPatterns,
      byName: (name: string) => this.topics.get(name),
      namesWithPrefix: (prefix: string) => {
        return [...this.topics.keys()].filter((name) => name.startsWith(prefix)).toSorted();
      },
    };
    const canTell = (_: GroupId, memberId: MemberId): boolean => this.#streamed.has(memberId);
    const result = handleGroupCommand(this.state, command, { nowMs: this.nowMs, topics, canTell });
    if (!result.ok) return result.code;
    const records = result.records.map((record) => recordFromJson(throughText(record)));
    this.state = records.reduce(replayGroups, this.state);
    checkMoves(before.groups.get(GROUP), this.group);
    this.#noteOwners();
    for (const member of this.members) this.#push(member, before);
    return result.response;
  }

  /** One heartbeat. With `answer` "lost" the group acts on it, but the member gets no response. */
  poll(poller: ModelPoller, answer: "heard" | "lost"): void {
    if (!poller.isIn) return;
    const { subscription: wanted, ...sent } = poller.nextPoll();
    const subscription = wanted && { ...wanted, ...SETTINGS, assignor: this.#assignor };
    const poll = { groupId: GROUP, ...sent, subscription };
    const { group, state } = this;
    const known = group?.members.get(poller.memberId);
    const outcome = this.#handle({ type: "poll", ...poll });
    if (group !== undefined && known !== undefined && isIdlePoll(group, known, poll)) {
      assert(this.state === state, "an idle heartbeat changes nothing");
    }
    const isRefused = typeof outcome === "string";
    assert(
      isRefused === poller.isFenced,
      `${poller.memberId} was answered ${JSON.stringify(outcome)}`,
    );
    // The answer's type follows from the command's.
    if (answer === "lost" || !isRefused)
      poller.hear(answer === "lost" ? undefined : (outcome as Polled));
    else poller.drop();
  }

  /** Ends a poller's process. `how` "crash" leaves its member in the group. */
  stop(poller: ModelPoller, how: "leave" | "crash"): void {
    poller.drop();
    poller.isIn = false;
    if (how === "leave") this.run({ type: "leave", groupId: GROUP, memberId: poller.memberId });
  }

  /** The group removes a poller without its knowledge. */
  expirePoller(poller: ModelPoller): void {
    this.#remove(poller.memberId);
    poller.isFenced = poller.epoch > 0;
  }

  /** Joins. With `answer` "lost" the group has the member, but the member gets no response. */
  join(member: ModelMember, how: { readonly isNew: boolean; readonly answer: "heard" | "lost" }) {
    if (how.isNew) member.drop();
    member.breakStream();
    const { memberId, epoch: memberEpoch, revision, owned, topics, prefixes } = member;
    this.#streamed.add(memberId);
    const refusal = this.run({
      type: "join",
      groupId: GROUP,
      memberId,
      memberEpoch,
      revision,
      owned,
      topics,
      ...(prefixes.length === 0 ? {} : { prefixes }),
      ...SETTINGS,
      assignor: this.#assignor,
    });
    if (refusal === undefined) member.isFenced = false;
    if (how.answer === "lost") return;
    if (refusal !== undefined) return member.drop();
    member.isIn = true;
    member.isConnected = true;
    this.#pushLatest(member);
  }

  /**
   * The next leader has the state. Messages in flight are lost, and members with a stream
   * reconnect. Pollers may find it without a failed heartbeat, so they notice nothing.
   */
  failOver(): void {
    const bytes = encodeSnapshot(this.state);
    const loaded = decodeSnapshot(bytes);
    assert(loaded.ok, "a snapshot can be read");
    this.state = loaded.value;
    assert(isSameBytes(encodeSnapshot(this.state), bytes), "a snapshot makes the same state");
    this.#streamed.clear();
    for (const member of this.members) {
      if (member.isIn) this.join(member, { isNew: false, answer: "heard" });
    }
  }

  /** The group removes a member without the member's knowledge. */
  expire(member: ModelMember): void {
    this.#remove(member.memberId);
    member.breakStream();
    member.isFenced = member.isIn;
  }

  leave(member: ModelMember): void {
    member.drop();
    this.run({ type: "leave", groupId: GROUP, memberId: member.memberId });
  }

  deliverReport(member: ModelMember): void {
    const report = member.reports.shift();
    if (report === undefined) return;
    const { epoch: memberEpoch, revision, partitions: owned } = report;
    const { memberId } = member;
    const refusal = this.run({
      type: "report",
      groupId: GROUP,
      memberId,
      memberEpoch,
      revision,
      owned,
    });
    if (refusal !== undefined) member.drop();
  }

  /**
   * A member commits an offset in its epoch. The commit must succeed for a member of the group, and
   * fail for one that was removed. With `producerId` it is part of that producer's transaction.
   */
  commit(member: ModelMember, choice: number, producerId?: number): void {
    const key = [...member.owned][choice % 2];
    if (key === undefined) return;
    const { topicId, partition } = parsePartitionKey(key);
    const name = [...this.topics].find(([, topic]) => topic.topicId === topicId)?.[0];
    if (name === undefined) return;
    const { memberId, epoch: memberEpoch } = member;
    const offset = this.nowMs;
    const offsets: CommitOffsets["offsets"] = [{ topic: name, partition, offset, metadata: "" }];
    const within = producerId === undefined ? {} : { transaction: { producerId, epoch: 0 } };
    const command = { groupId: GROUP, member: { memberId, memberEpoch }, offsets };
    const refusal = this.run({ type: "commit-offsets", ...command, ...within });
    const expected = member.isFenced ? "UNKNOWN_MEMBER" : undefined;
    assert(refusal === expected, `the commit of ${memberId} was answered ${refusal ?? "done"}`);
    if (refusal === undefined) this.#ledger.add({ key, offset, producerId });
  }

  /** A transaction that names no member sends offsets of the first partitions of a topic. */
  sendAnonymously(producerId: number, name: string, count: number): void {
    const topic = this.topics.get(name);
    if (topic === undefined) return;
    const offsets = Array.from(
      { length: Math.min(count, topic.partitionCount) },
      (_, partition) => {
        return { topic: name, partition, offset: this.nowMs, metadata: "" };
      },
    );
    const transaction = { producerId, epoch: 0 };
    this.run({ type: "commit-offsets", groupId: GROUP, isAnonymous: true, transaction, offsets });
    for (const { partition, offset } of offsets) {
      this.#ledger.add({ key: toPartitionKey(topic.topicId, partition), offset, producerId });
    }
  }

  endTransaction(producerId: number, outcome: "committed" | "aborted"): void {
    this.run({ type: "end-transaction", producerId, outcome });
    this.#ledger.end(producerId, outcome === "committed");
  }

  /** Lets all members reconnect, all messages arrive, and removed members expire. */
  settle(): void {
    this.run({ type: "topics-changed", deleted: [] });
    for (const member of this.members) {
      if (!member.isIn) this.expire(member);
      else if (!member.isConnected) this.join(member, { isNew: false, answer: "heard" });
    }
    const running = new Set(
      [...this.members, ...this.pollers].flatMap((one) => (one.isIn ? [one.memberId] : [])),
    );
    for (const memberId of this.group?.members.keys() ?? []) {
      if (!running.has(memberId)) this.#remove(memberId);
    }
    // No rebalance timeout passes here, so a group that waits for one does not end stable.
    for (let round = 0, quietRounds = 0; round < SETTLE_ROUNDS_MAX; round++) {
      const { state } = this;
      for (const poller of this.pollers) {
        poller.carryOut();
        this.poll(poller, "heard");
      }
      for (const member of this.members) {
        while (member.pushes.length > 0) member.carryOut();
        while (member.reports.length > 0) this.deliverReport(member);
      }
      quietRounds = this.state === state ? quietRounds + 1 : 0;
      if (quietRounds === QUIET_ROUNDS) return;
    }
    throw new Error("the group does not settle");
  }

  /** Checks that no two members of the group read the same partition, and the group's offsets. */
  check(): void {
    this.#ledger.check(this.state, this.group);
    if (this.group !== undefined) ownersOf(this.group);
    const workers = new Set<PartitionKey>();
    for (const member of [...this.members, ...this.pollers]) {
      if (member.isFenced) continue;
      for (const key of member.owned) {
        assert(!workers.has(key), `${key} is worked on twice`);
        workers.add(key);
      }
    }
  }

  /** All existing partitions that the group's members subscribe to. */
  wanted(): ReadonlySet<PartitionKey> {
    const wanted = new Set<PartitionKey>();
    const members = [...(this.group?.members.values() ?? [])];
    for (const [name, { topicId, partitionCount }] of this.topics) {
      if (!members.some((member) => wantsTopic(member, name, noPatterns))) continue;
      for (let i = 0; i < partitionCount; i++) wanted.add(toPartitionKey(topicId, i));
    }
    return wanted;
  }

  #remove(memberId: MemberId): void {
    const expiry = { reason: "session-timeout" as const, revision: 0 };
    this.run({ type: "expire-member", groupId: GROUP, memberId, ...expiry });
  }

  #noteOwners(): void {
    for (const { memberId, memberEpoch, assigned, revoking } of this.group?.members.values() ??
      []) {
      for (const key of [...assigned.keys(), ...revoking.keys()]) {
        const place = `${key}@${memberEpoch}`;
        const earlier = this.#ownersAtEpochs.get(place) ?? memberId;
        assert(earlier === memberId, `${place} was ${earlier}'s and is ${memberId}'s`);
        this.#ownersAtEpochs.set(place, memberId);
      }
    }
  }

  #push(member: ModelMember, before: GroupsState): void {
    const now = this.group?.members.get(member.memberId);
    const old = before.groups.get(GROUP)?.members.get(member.memberId);
    const isChanged = now !== undefined && now.revision !== old?.revision;
    if (member.isConnected && isChanged) this.#pushLatest(member);
  }

  #pushLatest(member: ModelMember): void {
    const now = this.group?.members.get(member.memberId);
    if (now === undefined) return;
    const { memberEpoch: epoch, revision, assigned } = now;
    member.pushes.push({ epoch, revision, partitions: new Set(assigned.keys()) });
  }
}

/** The record after it was stored and read again. */
function throughText(record: Parameters<typeof recordToJson>[0]): unknown {
  return JSON.parse(JSON.stringify(recordToJson(record)));
}

function isSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, index) => byte === b[index]);
}
