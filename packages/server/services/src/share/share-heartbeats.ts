import { type Clock, CodedError, type TopicId } from "@stratalog/base";
import { checkTopicName, topicByName } from "@stratalog/metadata";
import type { Access } from "../access/access.ts";
import type { Call } from "../call.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type { PollAnswer } from "../ports/kafka-groups.ts";
import type { WorkService } from "../queues/work-service.ts";
import type { ShareGroupGate } from "./share-group-gate.ts";
import {
  type AssignedTopic,
  SHARE_SUBSCRIPTIONS_MAX,
  type ShareMember,
  type ShareMembers,
} from "./share-members.ts";
import { shareSettingsOf } from "./share-settings.ts";

/** Topics of one member. */
const TOPICS_MAX = 1_000;
/** Characters of a client id or rack that are kept for descriptions. */
const SHOWN_CHARACTERS_MAX = 255;
/** Clients make their ids from a UUID. The bound lets an id fit into the name of a worker. */
const MEMBER_ID = /^[!-~]{1,64}$/;
/** The largest int32. */
const EPOCH_MAX = 0x7fff_ffff;

/** A member's heartbeat. Fields that are undefined have not changed since its previous one. */
export interface ShareHeartbeat {
  readonly groupId: string;
  readonly memberId: string;
  /** 0 joins, -1 leaves. */
  readonly memberEpoch: number;
  readonly clientId: string;
  readonly clientAddress: string;
  readonly rack: string | undefined;
  readonly topics: readonly string[] | undefined;
}

export interface ShareHeartbeatsOptions {
  readonly access: Access;
  readonly clock: Clock;
  readonly metadata: ClusterMetadata;
  readonly work: WorkService;
  readonly gate: ShareGroupGate;
  readonly members: ShareMembers;
}

/** Throws INVALID_REQUEST for what cannot be the id of a share group's member. */
export function checkShareMemberId(memberId: string): void {
  if (MEMBER_ID.test(memberId)) return;
  throw new CodedError("INVALID_REQUEST", "a member's id has 1 to 64 visible ASCII characters");
}

/**
 * Gives each member of a share group all partitions of its topics, and makes the queues that they
 * lack. Locks belong to the partitions, so nothing depends on the list of members and no member is
 * fenced: a new coordinator takes each over at its heartbeat. A member that had to join again would
 * drop the records in its hands.
 */
export class ShareHeartbeats {
  readonly #options: ShareHeartbeatsOptions;

  constructor(options: ShareHeartbeatsOptions) {
    this.#options = options;
  }

  /** Returns a member's own mistake in the answer, and rejects with CodedErrors otherwise. */
  async answer(heartbeat: ShareHeartbeat, call: Call): Promise<PollAnswer> {
    const { gate, members, metadata } = this.#options;
    const { groupId, memberId, memberEpoch } = heartbeat;
    await gate.admit(groupId, "joinGroup", call);
    checkHeartbeat(heartbeat);
    if (memberEpoch === -1) {
      members.remove(groupId, memberId);
      return { ok: true, memberId, memberEpoch, heartbeatIntervalMs: 0, assigned: undefined };
    }
    const known = members.find(groupId, memberId);
    const topics = heartbeat.topics === undefined ? known?.topics : validNames(heartbeat.topics);
    if (topics === undefined) return this.#askForTopics(heartbeat, known);

    const assigned = await this.#assign(groupId, { topics, known }, call);
    const isSame = known?.memberEpoch === memberEpoch && areSame(known.assigned, assigned);
    const lastEpoch = Math.max(memberEpoch, known?.memberEpoch ?? 0);
    const nextEpoch = isSame ? memberEpoch : (lastEpoch % EPOCH_MAX) + 1;
    if (!this.#keep(heartbeat, { topics, assigned, memberEpoch: nextEpoch })) return NO_ROOM;
    // A client that repeats its topics may have missed an answer.
    const isKnownToMember = isSame && heartbeat.topics === undefined;
    return {
      ok: true,
      memberId,
      memberEpoch: nextEpoch,
      heartbeatIntervalMs: shareSettingsOf(metadata.image, groupId).heartbeatIntervalMs,
      assigned: isKnownToMember ? undefined : assigned.map(listPartitions),
    };
  }

  /** After an error that they retry, clients send all fields and keep their partitions. */
  #askForTopics(heartbeat: ShareHeartbeat, known: ShareMember | undefined): PollAnswer {
    const { groupId, memberId, memberEpoch } = heartbeat;
    const message = `the coordinator of group ${groupId} does not know the topics of ${memberId}`;
    if (known !== undefined) return { ok: false, code: "UNKNOWN_MEMBER", message };
    if (!this.#keep(heartbeat, { topics: undefined, assigned: [], memberEpoch })) return NO_ROOM;
    throw new CodedError("COORDINATOR_NOT_AVAILABLE", message);
  }

  async #assign(
    groupId: string,
    {
      topics,
      known,
    }: { readonly topics: readonly string[]; readonly known?: ShareMember | undefined },
    call: Call,
  ): Promise<readonly AssignedTopic[]> {
    const { access, metadata, work } = this.#options;
    for (const topic of topics) access.demand(call.principal, "fetch", topic);
    // Every record of a topic that the member has waited for is later than its subscription.
    const awaited = new Set(known?.topics);
    for (const { topic } of known?.assigned ?? []) awaited.delete(topic);
    const existing = topics.filter((topic) => topicByName(metadata.image, topic) !== undefined);
    const queues = existing.map((topic) => {
      // The controller moves "latest" to "earliest" if the group's settings say so, because this
      // broker's copy of them may be out of date.
      const from = awaited.has(topic) ? "earliest" : "latest";
      return work.join({ name: groupId, topic, from }, call);
    });
    return (await Promise.all(queues)).map(({ topic, topicId, partitionCount }) => {
      return { topic, topicId, partitionCount };
    });
  }

  #keep(
    { groupId, memberId, clientId, clientAddress, rack }: ShareHeartbeat,
    state: Pick<ShareMember, "topics" | "assigned" | "memberEpoch">,
  ): boolean {
    const { clock, members, metadata } = this.#options;
    const { sessionTimeoutMs } = shareSettingsOf(metadata.image, groupId);
    return members.put(groupId, {
      ...state,
      memberId,
      clientId: clientId.slice(0, SHOWN_CHARACTERS_MAX),
      clientAddress,
      rack: rack?.slice(0, SHOWN_CHARACTERS_MAX) ?? members.find(groupId, memberId)?.rack,
      expiresMs: clock.monotonicMs() + sessionTimeoutMs,
    });
  }
}

const NO_ROOM: PollAnswer = {
  ok: false,
  code: "GROUP_MAX_SIZE_REACHED",
  message: `the share groups of this broker have ${SHARE_SUBSCRIPTIONS_MAX} subscriptions to topics`,
};

function checkHeartbeat({ memberId, memberEpoch, topics }: ShareHeartbeat): void {
  checkShareMemberId(memberId);
  if (memberEpoch < -1) throw new CodedError("INVALID_REQUEST", "a member's epoch is at least -1");
  if (memberEpoch === -1) return;
  if (memberEpoch === 0 && topics === undefined) {
    throw new CodedError("INVALID_REQUEST", "a member that joins must name its topics");
  }
  if (topics !== undefined && topics.length > TOPICS_MAX) {
    throw new CodedError("INVALID_REQUEST", `a member has at most ${TOPICS_MAX} topics`);
  }
}

/** As in Kafka, an invalid name is a topic that does not exist. It never will, so it is not kept. */
function validNames(topics: readonly string[]): readonly string[] {
  return [...new Set(topics)].filter((topic) => checkTopicName(topic) === undefined);
}

function areSame(before: readonly AssignedTopic[], now: readonly AssignedTopic[]): boolean {
  return (
    before.length === now.length &&
    before.every(({ topicId, partitionCount }, at) => {
      return now[at]?.topicId === topicId && now[at].partitionCount === partitionCount;
    })
  );
}

function listPartitions({ topicId, partitionCount }: AssignedTopic) {
  const partitions = Array.from({ length: partitionCount }, (_, partition) => partition);
  // The cast is safe: the id is that of a topic in the metadata.
  return { topicId: topicId as TopicId, partitions };
}
