import type { ServerDuplexStream } from "@grpc/grpc-js";
import { CodedError, groupPlaceOf } from "@stratalog/base";
import {
  type CommitOffsetsRequest,
  type FetchOffsetsRequest,
  type GroupCommit,
  type GroupSessionRequest,
  type GroupSessionResponse,
  type GroupState,
  type Input,
  toWireError,
} from "@stratalog/protocol";
import { partitionName, type TopicPartition, ungroup } from "../core/topic-partition.ts";
import type { FakeCluster } from "./fake-cluster.ts";

type Session = ServerDuplexStream<GroupSessionRequest, Input<GroupSessionResponse>>;

interface Member {
  readonly memberId: string;
  readonly instanceId: string;
  session: Session | undefined;
  epoch: number;
  revision: number;
  topics: readonly string[];
  /** Partitions that it reports as owned. */
  owned: ReadonlySet<string>;
  assigned: readonly string[];
}

/**
 * A group's coordinator for SDK tests: assigns partitions round-robin, each to one owner at a time,
 * and fences commits.
 */
export class FakeGroup {
  readonly #metadata = new Map<string, string>();
  readonly #cluster: FakeCluster;
  readonly members = new Map<string, Member>();
  readonly offsets = new Map<string, number>();
  readonly commits: (readonly string[])[] = [];
  coordinator = 1;
  /** Whether the group has no coordinator. */
  isGone = false;
  pings = 0;
  /** While this is a list, joins wait in it. Each function answers one. */
  heldJoins: (() => void)[] | undefined;
  /** Messages that came before their stream's join was answered. */
  earlyCount = 0;

  constructor(cluster: FakeCluster) {
    this.#cluster = cluster;
    for (const broker of cluster.brokers) {
      broker.extra.set("GroupService", {
        findCoordinator: () => {
          if (this.isGone) throw new CodedError("COORDINATOR_NOT_AVAILABLE", "gone by the test");
          const { port } = cluster.broker(this.coordinator);
          return { brokerId: this.coordinator, host: "127.0.0.1", port };
        },
        fetchOffsets: (request: FetchOffsetsRequest) => this.#fetch(request),
        commitOffsets: (request: CommitOffsetsRequest) => this.#commitByCall(request),
      });
      // The definition's decoder made these messages.
      broker.groupSession = (call) => this.#onSession(call as Session);
    }
  }

  /** The offsets without those that only say that the group begins at the first record. */
  get progress(): readonly (readonly [string, number])[] {
    return [...this.offsets].filter(([name, offset]) => {
      return groupPlaceOf({ offset, metadata: this.#metadata.get(name) ?? "" }) !== "first";
    });
  }

  /** Removes a member, as a session timeout does. */
  fence(memberId: string): void {
    const member = this.members.get(memberId);
    this.members.delete(memberId);
    const error = toWireError(new CodedError("UNKNOWN_MEMBER", "fenced by the test"));
    member?.session?.write({ fenced: { error } });
    this.#rebalance();
  }

  /** Breaks the streams of all members, who stay members. */
  breakStreams(): void {
    for (const member of this.members.values()) {
      member.session?.emit("error", { code: 14, details: "broken by the test" });
      member.session = undefined;
    }
  }

  #onSession(session: Session): void {
    let member: Member | undefined;
    const onLost = (): void => {
      if (member?.session === session) member.session = undefined;
    };
    session.on("error", onLost);
    // The stream of a killed client is cancelled; it neither fails nor ends.
    session.on("cancelled", onLost);
    session.on("end", () => session.end());
    session.on("data", (message: GroupSessionRequest) => {
      const { join } = message;
      if (join !== undefined) {
        const answer = (): void => {
          member = this.#join(session, join);
        };
        if (this.heldJoins === undefined) answer();
        else this.heldJoins.push(answer);
      } else if (member === undefined) this.earlyCount++;
      // Messages of a broken stream are dropped.
      if (member === undefined || member.session !== session) return;
      if (message.state !== undefined) this.#onState(member, message.state);
      if (message.ping !== undefined) {
        this.pings++;
        session.write({ pong: { sequence: message.ping.sequence } });
      }
      if (message.commit !== undefined) this.#onCommit(member, message.commit);
      if (message.leave !== undefined) {
        this.members.delete(member.memberId);
        session.end();
        this.#rebalance();
      }
    });
  }

  #join(session: Session, join: NonNullable<GroupSessionRequest["join"]>): Member | undefined {
    const { memberId, instanceId, memberEpoch, topics } = join;
    const known = memberEpoch > 0 ? this.members.get(memberId) : undefined;
    const namesake = [...this.members.values()].find(
      (each) => each.instanceId !== "" && each.instanceId === instanceId && each !== known,
    );
    if (memberEpoch > 0 && known === undefined) {
      const code = namesake === undefined ? "UNKNOWN_MEMBER" : "FENCED_INSTANCE_ID";
      session.write({ fenced: { error: toWireError(new CodedError(code, memberId)) } });
      return undefined;
    }
    if (namesake !== undefined) this.members.delete(namesake.memberId);
    const member: Member = known ?? {
      memberId,
      instanceId,
      session,
      epoch: 1,
      revision: 0,
      topics,
      owned: new Set(),
      assigned: [],
    };
    member.session = session;
    this.members.set(memberId, member);
    session.write({
      welcome: {
        memberId,
        memberEpoch: member.epoch,
        pingIntervalMs: 100,
        sessionTimeoutMs: 1_000,
      },
    });
    // An assignment that was sent while it had no stream is lost, so it is sent again.
    if (known === undefined) this.#rebalance();
    else this.#assign(member);
    return member;
  }

  #onState(member: Member, state: GroupState): void {
    if (state.revision !== member.revision) return;
    member.owned = new Set(ungroup(state.owned).map(partitionName));
    this.#push();
  }

  #onCommit(member: Member, commit: GroupCommit): void {
    const refusal = this.#refusalOf(member, commit.offsets);
    if (refusal === undefined) this.#store(commit.offsets);
    const error = refusal === undefined ? undefined : toWireError(refusal);
    member.session?.write({
      committed: { correlation: commit.correlation, ...(error && { error }) },
    });
  }

  /** Only members may commit, and only offsets of partitions that they own. */
  #refusalOf(member: Member, offsets: readonly TopicPartition[]): CodedError | undefined {
    const { memberId } = member;
    const { topics } = this.#cluster;
    const gone = offsets.find(({ topic, partition }) => !topics.get(topic)?.[partition]);
    if (gone !== undefined) {
      return new CodedError("UNKNOWN_TOPIC_OR_PARTITION", partitionName(gone));
    }
    if (this.members.get(memberId) !== member) return new CodedError("UNKNOWN_MEMBER", memberId);
    const stale = offsets.find((each) => !member.owned.has(partitionName(each)));
    if (stale === undefined) return undefined;
    return new CodedError("FENCED_MEMBER_EPOCH", partitionName(stale));
  }

  #commitByCall(request: CommitOffsetsRequest): object {
    if (request.memberId !== "") {
      const member = this.members.get(request.memberId);
      if (member === undefined) throw new CodedError("UNKNOWN_MEMBER", request.memberId);
      const refusal = this.#refusalOf(member, request.offsets);
      if (refusal !== undefined) throw refusal;
    }
    this.#store(request.offsets);
    return {};
  }

  #store(offsets: CommitOffsetsRequest["offsets"]): void {
    this.commits.push(offsets.map((each) => `${partitionName(each)}@${each.offset}`));
    for (const each of offsets) {
      this.offsets.set(partitionName(each), each.offset);
      this.#metadata.set(partitionName(each), each.metadata);
    }
  }

  #fetch(request: FetchOffsetsRequest): object {
    const all = [...this.offsets.keys()].map((name) => {
      const [topic = "", partition] = name.split("/");
      return { topic, partition: Number(partition) };
    });
    const wanted = request.partitions.length === 0 ? all : ungroup(request.partitions);
    return {
      offsets: wanted.map((each) => ({
        ...each,
        offset: this.offsets.get(partitionName(each)) ?? -1,
        metadata: this.#metadata.get(partitionName(each)),
      })),
    };
  }

  /** Computes new targets for all members, round-robin. */
  #rebalance(): void {
    const members = [...this.members.values()];
    for (const member of members) {
      member.epoch++;
      member.assigned = [];
    }
    const topics = new Set(members.flatMap((member) => member.topics));
    for (const topic of topics) {
      const receivers = members.filter((member) => member.topics.includes(topic));
      for (const [partition] of (this.#cluster.topics.get(topic) ?? []).entries()) {
        const receiver = receivers[partition % receivers.length];
        if (receiver !== undefined)
          receiver.assigned = [...receiver.assigned, `${topic}/${partition}`];
      }
    }
    this.#push();
  }

  /** Assigns to each member the partitions of its target that no other member still owns. */
  #push(): void {
    for (const member of this.members.values()) {
      const free = this.#freeFor(member);
      const told = [...member.owned].filter((key) => member.assigned.includes(key));
      if (told.length === member.owned.size && free.length === told.length && member.revision > 0) {
        continue;
      }
      this.#assign(member);
    }
  }

  #freeFor(member: Member): readonly string[] {
    const others = [...this.members.values()].filter((each) => each !== member);
    return member.assigned.filter((key) => !others.some((each) => each.owned.has(key)));
  }

  #assign(member: Member): void {
    member.revision++;
    const told = this.#freeFor(member);
    // From now on the member may own them, even if it never reports it.
    member.owned = new Set([...member.owned, ...told]);
    member.session?.write({
      assign: {
        memberEpoch: member.epoch,
        revision: member.revision,
        assigned: told.map((key) => {
          const [topic = "", partition = "0"] = key.split("/");
          return { topic, partitions: [Number(partition)] };
        }),
      },
    });
  }
}
