import { type BrokerId, CodedError, type GroupId, present, refusalError } from "@stratalog/base";
import { coordinatorPartition } from "@stratalog/groups";
import { type MetadataImage, topicByName } from "@stratalog/metadata";
import type {
  NamedPartitions,
  TransactionCoordinator,
  TransactionDetails,
} from "@stratalog/services";
import {
  type TransactionDriver,
  type TransactionalProducer,
  unknownId,
} from "@stratalog/transactions";
import type { CoordinatorHost } from "../host/coordinator-host.ts";
import { partitionOfGroup } from "./partition-of-group.ts";
import type { TransactionsPartition, TransactionsSettings } from "./transactions-partition.ts";

type Host = CoordinatorHost<TransactionsSettings, TransactionsPartition>;
type GroupsTopic = Pick<Host, "topic" | "ensureTopic">;
type RequestOf<Call extends "init" | "add" | "end" | "forget"> = Parameters<
  TransactionCoordinator[Call]
>[0];

/** The transactional ids that this broker coordinates, by the names that clients use. */
export class TransactionCoordinators implements TransactionCoordinator {
  readonly #host: Host;
  readonly #groups: GroupsTopic;

  constructor(host: Host, groups: GroupsTopic) {
    this.#host = host;
    this.#groups = groups;
  }

  /** The producers coordinated here that are open or being settled, as last applied. */
  *active(): Generator<TransactionalProducer, void> {
    for (const { driver } of this.#host.leading().values()) yield* driver.active;
  }

  async findCoordinator(id: string, options: { readonly timeoutMs: number }): Promise<BrokerId> {
    return await this.#host.awaitLeader(id, options.timeoutMs);
  }

  leadingSinceMs(transactionalId: string): number {
    return this.#host.find(transactionalId).machine.leadingSinceMs;
  }

  init(request: RequestOf<"init">): ReturnType<TransactionCoordinator["init"]> {
    return this.#call(request.transactionalId, (driver) => driver.init(request));
  }

  add({ partitions, groupIds, ...writer }: RequestOf<"add">): Promise<void> {
    return this.#call(writer.transactionalId, async (driver) => {
      const { view, requestTimeoutMs } = this.#host.context;
      const participants = partitions.flatMap((named) => groupsOf(view.image, named));
      for (const groupId of groupIds) {
        // A producer may add a group before anybody has used one.
        const topic = this.#groups.topic ?? (await this.#groups.ensureTopic(requestTimeoutMs));
        const number = coordinatorPartition(groupId as GroupId, topic.partitions.length);
        participants.push(present(topic.partitions[number], "the group's partition").group);
      }
      await driver.add({ ...writer, participants });
    });
  }

  end(request: RequestOf<"end">): ReturnType<TransactionCoordinator["end"]> {
    return this.#call(request.transactionalId, (driver) => driver.end(request));
  }

  abort(transactionalId: string, openedAtMs?: number): Promise<boolean> {
    return this.#call(transactionalId, (driver) => driver.abort(transactionalId, openedAtMs));
  }

  forget(request: RequestOf<"forget">): Promise<void> {
    return this.#call(request.transactionalId, (driver) => driver.forget(request));
  }

  async describe(transactionalId: string): Promise<TransactionDetails> {
    const state = await this.#call(transactionalId, (driver) => driver.read());
    const producer = state.producers.get(transactionalId);
    if (producer === undefined) throw refusalError(unknownId(transactionalId));
    return detailsOf(producer, this.#host.context.view.image);
  }

  async list(): Promise<readonly TransactionDetails[]> {
    const states = await Promise.all(
      Array.from(this.#host.leading(), ([partition, replica]) =>
        this.#host.call({ partition }, replica, replica.driver.read()),
      ),
    );
    const { image } = this.#host.context.view;
    return states
      .flatMap(({ producers }) => Array.from(producers.values(), (each) => detailsOf(each, image)))
      .toSorted((a, b) => (a.transactionalId < b.transactionalId ? -1 : 1));
  }

  #call<T>(id: string, call: (driver: TransactionDriver) => Promise<T>): Promise<T> {
    return this.#host.ask(id, ({ driver }) => call(driver));
  }
}

/** The Raft groups of a topic's partitions. */
function groupsOf(image: MetadataImage, { topic, partitions }: NamedPartitions): number[] {
  const known = topicByName(image, topic);
  return partitions.map((partition) => {
    const found = known?.kind === "clients" ? known.partitions[partition] : undefined;
    if (found !== undefined) return found.group;
    const details = { topic, partition };
    const message = `partition ${topic}/${partition} does not exist`;
    throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", message, { details });
  });
}

function detailsOf(producer: TransactionalProducer, image: MetadataImage): TransactionDetails {
  const { transactionalId, producerId, epoch, timeoutMs, phase, sinceMs, endings } = producer;
  const reason = endings.at(-1)?.reason;
  return {
    transactionalId,
    producerId,
    epoch,
    timeoutMs,
    phase,
    lastOutcome: reason && (reason === "committed" ? reason : "aborted"),
    openedAtMs: phase === "idle" ? undefined : sinceMs,
    partitions: namesOf(producer.participants, image),
  };
}

/** Participants by topic, sorted. Those of deleted topics are left out. */
function namesOf(groups: Iterable<number>, image: MetadataImage): readonly NamedPartitions[] {
  const names = [...groups].flatMap((group) => partitionOfGroup(image, group) ?? []);
  const byTopic = Map.groupBy(names, ({ topic }) => topic);
  return Array.from(byTopic, ([topic, own]) => ({
    topic,
    partitions: own.map(({ partition }) => partition).toSorted((a, b) => a - b),
  })).toSorted((a, b) => (a.topic < b.topic ? -1 : 1));
}
