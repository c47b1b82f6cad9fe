import type { Operation } from "@stratalog/access";
import { CodedError, type TopicId } from "@stratalog/base";
import { type PlacedQueue, queuesNamed } from "@stratalog/metadata";
import type { PartitionQueues } from "@stratalog/queues";
import { shownName } from "../access/access-errors.ts";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import { checkCurrent } from "../cluster/metadata-wait.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type { ReplicaLookup } from "../ports/replica-lookup.ts";
import { absentReplica } from "../topics/partition-finder.ts";
import { queueIdOf, type QueueName, type QueueRef } from "./queue-info.ts";

/** An operation on a queue needs its right on the group of that name, and this one on the topic. */
const ON_TOPIC = {
  takeJobs: "fetch",
  settleJobs: "fetch",
  describeQueue: "describeTopic",
  handleJobs: "fetch",
  manageQueue: "fetch",
} as const satisfies Partial<Record<Operation, Operation>>;

export type QueueOperation = keyof typeof ON_TOPIC;

export interface QueueFinderOptions {
  readonly access: Access;
  readonly metadata: ClusterMetadata;
  readonly replicas: Pick<ReplicaLookup, "lookup">;
}

/** Finds queues in this broker's metadata and on its replicas. Throws CodedErrors. */
export class QueueFinder {
  readonly #access: Access;
  readonly #metadata: ClusterMetadata;
  readonly #replicas: Pick<ReplicaLookup, "lookup">;

  constructor(options: QueueFinderOptions) {
    this.#access = options.access;
    this.#metadata = options.metadata;
    this.#replicas = options.replicas;
  }

  /** Demands both rights of an operation. */
  demand(
    { name, topic }: Pick<QueueRef, "name" | "topic">,
    operation: QueueOperation,
    principal: Principal,
  ): void {
    this.#access.demand(principal, operation, name);
    this.#access.demand(principal, ON_TOPIC[operation], topic);
  }

  /** Whether the caller has both rights of an operation. */
  allows({ queue, topic }: PlacedQueue, operation: QueueOperation, principal: Principal): boolean {
    return (
      this.#access.allows(principal, operation, queue.name) &&
      this.#access.allows(principal, ON_TOPIC[operation], topic.name)
    );
  }

  /** Whether lists show a queue. */
  isVisible(placed: PlacedQueue, principal: Principal): boolean {
    return this.allows(placed, "describeQueue", principal);
  }

  /** The queue of a name, for a caller that has the rights. */
  named(wanted: QueueName, operation: QueueOperation, principal: Principal): PlacedQueue {
    const { name, topic = "" } = wanted;
    this.#access.demand(principal, operation, name);
    if (topic !== "") this.#access.demand(principal, ON_TOPIC[operation], topic);
    const found = this.find(wanted) ?? this.#refuseUnknown(name, topic, principal);
    if (topic === "") this.#access.demand(principal, ON_TOPIC[operation], found.topic.name);
    return this.meant(wanted, found);
  }

  /** Returns the queue that was found by a name, unless the caller means an earlier one. */
  meant({ name, id = "" }: QueueName, found: PlacedQueue): PlacedQueue {
    const { topic, queue } = found;
    if (id === "" || id === queueIdOf({ topicId: topic.topicId, number: queue.number }))
      return found;
    const details = { queue: shownName(name) };
    const message = `queue ${details.queue} was deleted and created again`;
    throw new CodedError("QUEUE_NOT_FOUND", message, { details });
  }

  /** Undefined for a name that is unknown or ambiguous. Checks no rights. */
  find({ name, topic = "" }: QueueName): PlacedQueue | undefined {
    const named = queuesNamed(this.#metadata.image, name);
    if (topic !== "") return named.find((each) => each.topic.name === topic);
    // A join on another topic must not take the name from the workers of a created queue.
    return named.length > 1 ? named.find(({ queue }) => queue.origin === "created") : named[0];
  }

  /** The queue as it is now; undefined when this broker does not know it. */
  current({ topicId, number }: Pick<QueueRef, "topicId" | "number">): PlacedQueue | undefined {
    // The cast is safe: a malformed id finds no topic.
    const topic = this.#metadata.image.topics.get(topicId as TopicId);
    const queue = topic?.queues?.find((each) => each.number === number);
    return topic && queue && { topic, queue };
  }

  /**
   * Demands the rights, and that the queue still exists. The names must be the queue's own, because
   * the rights go by them and a reference may come from a client.
   */
  check(ref: QueueRef, operation: QueueOperation, principal: Principal): void {
    this.demand(ref, operation, principal);
    const found = this.current(ref);
    if (found?.queue.name === ref.name && found.topic.name === ref.topic) return;
    checkCurrent(this.#metadata);
    throw deletedQueue(ref);
  }

  /** The queues of this broker's replica, which refuses requests itself when it does not lead. */
  local({ topic }: QueueRef, partition: number): PartitionQueues | undefined {
    const place = this.#replicas.lookup(topic, partition);
    return place.kind === "local" ? place.queues : undefined;
  }

  /** Why `local` found nothing. */
  absence({ topic }: QueueRef, partition: number): CodedError {
    const place = this.#replicas.lookup(topic, partition);
    if (place.kind !== "local") return absentReplica(this.#metadata, { topic, partition }, place);
    const message = `${topic}/${partition} has not opened its queues yet`;
    return new CodedError("LEADER_NOT_AVAILABLE", message, { details: { topic, partition } });
  }

  #refuseUnknown(name: string, topic: string, principal: Principal): never {
    checkCurrent(this.#metadata);
    const details = { queue: shownName(name) };
    const named = queuesNamed(this.#metadata.image, name);
    if (topic !== "" || named.length === 0) {
      const where = topic === "" ? "" : ` on topic ${shownName(topic)}`;
      throw new CodedError("QUEUE_NOT_FOUND", `there is no queue ${details.queue}${where}`, {
        details,
      });
    }
    const visible = named.filter((each) => this.isVisible(each, principal));
    const topics = visible.map((each) => each.topic.name).toSorted();
    const choices = topics.length === 0 ? "" : `: ${topics.slice(0, 10).join(", ")}`;
    const message = `share group ${name} has a queue on several topics; name one${choices}`;
    throw new CodedError("INVALID_REQUEST", message, { details });
  }
}

/** The error for a queue that was found earlier. */
export function deletedQueue({ name }: QueueRef): CodedError {
  const queue = shownName(name);
  return new CodedError("QUEUE_NOT_FOUND", `queue ${queue} has been deleted`, {
    details: { queue },
  });
}
