import { CodedError } from "@stratalog/base";
import { allQueues, queuesNamed } from "@stratalog/metadata";
import type { Call } from "../call.ts";
import type { PollAnswer } from "../ports/kafka-groups.ts";
import type { PartitionFailure } from "../queues/queue-partitions.ts";
import type { QueueService } from "../queues/queue-service.ts";
import type { QueueDetails } from "../queues/whole-queue.ts";
import { existingTopic } from "../topics/partition-finder.ts";
import { ShareGroupGate, type ShareGroupGateOptions } from "./share-group-gate.ts";
import {
  type ShareHeartbeat,
  ShareHeartbeats,
  type ShareHeartbeatsOptions,
} from "./share-heartbeats.ts";
import { type ShareMember, ShareMembers } from "./share-members.ts";

export interface ShareGroupServiceOptions
  extends ShareGroupGateOptions,
    Pick<ShareHeartbeatsOptions, "clock" | "work"> {
  readonly queues: QueueService;
}

/** One listed share group. */
export interface ShareGroupListing {
  readonly groupId: string;
  readonly memberCount: number;
}

/** A topic of a share group. */
interface GroupTopic {
  readonly groupId: string;
  readonly topic: string;
}

/**
 * Kafka's share groups. A group is the queues of its name, one for each topic, and the members that
 * send heartbeats. Its records go through `WorkService`. Calls about one group are served by its
 * coordinator, and reject with CodedErrors.
 */
export class ShareGroupService {
  readonly #options: ShareGroupServiceOptions;
  readonly #gate: ShareGroupGate;
  readonly #members: ShareMembers;
  readonly #heartbeats: ShareHeartbeats;

  constructor(options: ShareGroupServiceOptions) {
    this.#options = options;
    this.#gate = new ShareGroupGate(options);
    this.#members = new ShareMembers(options.clock);
    this.#heartbeats = new ShareHeartbeats({
      ...options,
      gate: this.#gate,
      members: this.#members,
    });
  }

  heartbeat(heartbeat: ShareHeartbeat, call: Call): Promise<PollAnswer> {
    return this.#heartbeats.answer(heartbeat, call);
  }

  /** Whether the name has queues, or members at this broker. */
  exists(groupId: string): boolean {
    return this.#topicsOf(groupId).length > 0 || this.#members.of(groupId).length > 0;
  }

  /** Throws GROUP_NOT_FOUND. */
  checkExists(groupId: string): void {
    if (this.exists(groupId)) return;
    throw new CodedError("GROUP_NOT_FOUND", `there is no share group ${JSON.stringify(groupId)}`);
  }

  /** Groups that this broker coordinates, sorted by name. */
  async list(call: Call): Promise<readonly ShareGroupListing[]> {
    const { access, metadata } = this.#options;
    const queueNames = allQueues(metadata.image).map(({ queue }) => queue.name);
    const names = new Set([...queueNames, ...this.#members.groupIds()]);
    const visible = [...names]
      .filter((groupId) => access.allows(call.principal, "describeGroup", groupId))
      .toSorted();
    const areHere = await Promise.all(visible.map((name) => this.#gate.coordinates(name, call)));
    return visible
      .filter((_, at) => areHere[at])
      .map((groupId) => ({ groupId, memberCount: this.#members.of(groupId).length }));
  }

  /** The members, without the topics that the caller may not see. */
  async describe(groupId: string, call: Call): Promise<readonly ShareMember[]> {
    await this.#gate.admit(groupId, "describeGroup", call);
    this.checkExists(groupId);
    return this.#members.of(groupId).map((member) => ({
      ...member,
      topics: member.topics?.filter((topic) => this.#sees(topic, call)),
      assigned: member.assigned.filter(({ topic }) => this.#sees(topic, call)),
    }));
  }

  /** The queues on those of the topics that have one and that the caller may see. */
  async describeQueues(
    groupId: string,
    topics: readonly string[] | "all",
    call: Call,
  ): Promise<readonly QueueDetails[]> {
    await this.#gate.admit(groupId, "fetchOffsets", call);
    const wanted = this.#topicsOf(groupId).filter((topic) => {
      return (topics === "all" || topics.includes(topic)) && this.#sees(topic, call);
    });
    const { queues } = this.#options;
    return await Promise.all(
      wanted.map((topic) => queues.describe({ name: groupId, topic }, call)),
    );
  }

  /**
   * Admits a change of the group's offsets. Rejects with GROUP_NOT_EMPTY while the group has
   * members, or workers of the SDK, which are no members, hold its jobs.
   */
  async checkUnused(groupId: string, call: Call): Promise<void> {
    await this.#gate.admit(groupId, "manageQueue", call);
    const memberCount = this.#members.of(groupId).length;
    if (memberCount > 0) {
      const message = `group ${groupId} has ${memberCount} members; stop them first`;
      throw new CodedError("GROUP_NOT_EMPTY", message);
    }
    const queues = await this.describeQueues(groupId, "all", call);
    // A partition that does not answer may have locks.
    const [failure] = queues.flatMap(({ failures }) => failures);
    if (failure !== undefined) throw failure.error;
    if (queues.every(({ counts }) => counts.locked === 0)) return;
    throw new CodedError("GROUP_NOT_EMPTY", `workers hold jobs of ${groupId}; stop them first`);
  }

  /** Lets partitions begin at other offsets, in a queue that is made if it is missing. */
  async reset(
    { groupId: name, topic }: GroupTopic,
    offsets: readonly { readonly partition: number; readonly offset: number }[],
    call: Call,
  ): Promise<readonly PartitionFailure[]> {
    const { access, queues, work } = this.#options;
    access.demand(call.principal, "manageQueue", name);
    if (!this.#topicsOf(name).includes(topic)) {
      await work.join({ name, topic, from: "latest" }, call);
    }
    return (await queues.reset({ name, topic }, offsets, call)).failures;
  }

  /** Deletes the group's queue on a topic. */
  async deleteQueue({ groupId: name, topic }: GroupTopic, call: Call): Promise<void> {
    const { access, metadata, queues } = this.#options;
    access.demand(call.principal, "fetch", topic);
    existingTopic(metadata, topic);
    await queues.delete({ name, topic }, call);
  }

  /** Deletes all queues of an unused group, if the caller may read all of their topics. */
  async delete(groupId: string, call: Call): Promise<void> {
    await this.checkUnused(groupId, call);
    this.checkExists(groupId);
    const topics = this.#topicsOf(groupId);
    for (const topic of topics) this.#options.access.demand(call.principal, "fetch", topic);
    await Promise.all(topics.map((topic) => this.deleteQueue({ groupId, topic }, call)));
  }

  #topicsOf(groupId: string): readonly string[] {
    return queuesNamed(this.#options.metadata.image, groupId).map(({ topic }) => topic.name);
  }

  #sees(topic: string, { principal }: Call): boolean {
    return this.#options.access.allows(principal, "describeTopic", topic);
  }
}
