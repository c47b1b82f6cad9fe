import type { Operation } from "@stratalog/access";
import { type BrokerId, CodedError, userOfUnnamed } from "@stratalog/base";
import type { NamedPartitions } from "@stratalog/groups";
import { topicByName } from "@stratalog/metadata";
import type { TransactionWriter } from "@stratalog/transactions";
import type { Access } from "../access/access.ts";
import type { Call } from "../call.ts";
import { checkFormed } from "../cluster/metadata-wait.ts";
import { checkGroupId, type GroupService } from "../groups/group-service.ts";
import type { KafkaGroupService } from "../groups/kafka-group-service.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type { CommitRequest } from "../ports/group-coordinator.ts";
import type { CommitEach, OffsetOutcome } from "../ports/kafka-groups.ts";
import type {
  TransactionCoordinator,
  TransactionDetails,
  WriterEnd,
  WriterInit,
  WriterRequest,
} from "../ports/transaction-coordinator.ts";
import {
  existingPartition,
  existingTopic,
  type PartitionName,
} from "../topics/partition-finder.ts";
import { isInternal } from "../topics/topic-view.ts";
import type { TransactionRights } from "./transaction-rights.ts";

type Caller = Pick<Call, "principal">;

/** What to add to a transaction. */
interface Addition extends WriterRequest {
  readonly partitions: readonly NamedPartitions[];
  readonly groupIds: readonly string[];
}

interface TransactionServiceOptions {
  readonly access: Access;
  readonly rights: TransactionRights;
  readonly metadata: ClusterMetadata;
  readonly coordinator: TransactionCoordinator;
  readonly groups: GroupService;
  readonly kafkaGroups: KafkaGroupService;
}

/**
 * Transactions for every protocol: checks names and rights, and passes each call to the
 * coordinator. Rejects with CodedErrors, those of `TransactionCoordinator` included.
 */
export class TransactionService {
  readonly #options: TransactionServiceOptions;

  constructor(options: TransactionServiceOptions) {
    this.#options = options;
  }

  /** The broker that coordinates the id. */
  async findCoordinator(id: string, call: Caller & Pick<Call, "timeoutMs">): Promise<BrokerId> {
    const stored = this.#idFor("findTransactionCoordinator", id, call);
    return await this.#coordinator.findCoordinator(stored, { timeoutMs: call.timeoutMs });
  }

  /** Since when this broker coordinates the id. Only its producer may ask. */
  leadingSinceMs(transactionalId: string, call: Caller): number {
    const stored = this.#asProducer("endTransaction", { transactionalId }, call);
    return this.#coordinator.leadingSinceMs(stored.transactionalId);
  }

  /** Starts an instance of a producer. The result has the id as it is stored. */
  async init(
    request: WriterInit,
    call: Caller,
  ): Promise<WriterRequest & { readonly number: number }> {
    const init = this.#asProducer("beginTransaction", request, call);
    const { transactionalId } = init;
    // Ids take room at the coordinator, so a user who can write nowhere gets none.
    if (userOfUnnamed(transactionalId) !== undefined) {
      this.#options.access.demand(call.principal, "initProducer");
    }
    return { ...(await this.#coordinator.init(init)), transactionalId };
  }

  /** Why the caller cannot add a partition to a transaction; undefined when it can. */
  refusalOf(name: PartitionName, { principal }: Caller): CodedError | undefined {
    const { access, metadata } = this.#options;
    try {
      access.demand(principal, "produce", name.topic);
      if (isInternal(existingTopic(metadata, name.topic))) {
        return new CodedError("INVALID_TOPIC", `topic ${name.topic} is internal`);
      }
      existingPartition(metadata, name);
      return undefined;
    } catch (error) {
      return CodedError.from(error);
    }
  }

  /** Opens the transaction, and adds all of the partitions and groups or none. */
  async add(request: Addition, call: Caller): Promise<void> {
    const addition = this.#asProducer("beginTransaction", request, call);
    for (const groupId of addition.groupIds) {
      checkGroupId(groupId);
      this.#options.access.demand(call.principal, "commitOffsets", groupId);
    }
    for (const { topic, partitions } of addition.partitions) {
      for (const partition of partitions) {
        const refusal = this.refusalOf({ topic, partition }, call);
        if (refusal !== undefined) throw refusal;
      }
    }
    await this.#coordinator.add(addition);
  }

  /**
   * Stores offsets that count once the transaction commits. The right is checked on the id that the
   * request names, and the group refuses a producer id that belongs to another.
   */
  async commitOffsets(
    commit: CommitRequest & { readonly transaction: WriterRequest },
    call: Caller,
  ): Promise<void> {
    const transaction = this.#asProducer("endTransaction", commit.transaction, call);
    await this.#options.groups.commitOffsets({ ...commit, transaction }, call);
  }

  /** Like `commitOffsets`, but each offset is stored or refused independently. */
  async commitEach(
    commit: CommitEach & { readonly transaction: WriterRequest },
    call: Caller,
  ): Promise<readonly OffsetOutcome[]> {
    const transaction = this.#asProducer("endTransaction", commit.transaction, call);
    return await this.#options.kafkaGroups.commitEach({ ...commit, transaction }, call);
  }

  /** Commits or aborts. It needs no right on topics: a producer that has lost one can still end. */
  async end(request: WriterEnd, call: Caller): Promise<TransactionWriter | undefined> {
    return await this.#coordinator.end(this.#asProducer("endTransaction", request, call));
  }

  /** Forgets an idle id whose producer has closed. */
  async forget(request: WriterRequest, call: Caller): Promise<void> {
    await this.#coordinator.forget(this.#asProducer("endTransaction", request, call));
  }

  /** Does what the timeout would, now. Resolves with whether a transaction was open. */
  async abort(id: string, call: Caller, openedAtMs?: number): Promise<boolean> {
    return await this.#coordinator.abort(this.#idFor("endTransaction", id, call), openedAtMs);
  }

  async describe(id: string, call: Caller): Promise<TransactionDetails> {
    const details = await this.#coordinator.describe(this.#idFor("describeTransaction", id, call));
    return this.#withVisibleTopics(details, call);
  }

  /** The ids that this broker coordinates and the caller may see, sorted. */
  async list(call: Caller): Promise<readonly TransactionDetails[]> {
    return (await this.#coordinator.list())
      .filter(({ transactionalId }) => this.#options.rights.sees(call.principal, transactionalId))
      .map((details) => this.#withVisibleTopics(details, call));
  }

  /** Throws before there is a cluster. */
  get #coordinator(): TransactionCoordinator {
    checkFormed(this.#options.metadata);
    return this.#options.coordinator;
  }

  #idFor(operation: Operation, id: string, { principal }: Caller): string {
    return this.#options.rights.demand(principal, operation, id);
  }

  /** The request with its id as it is stored, if the caller may act as that producer. */
  #asProducer<Request extends { readonly transactionalId: string }>(
    operation: Operation,
    request: Request,
    { principal }: Caller,
  ): Request {
    const { rights } = this.#options;
    const transactionalId = rights.demandAsProducer(principal, operation, request.transactionalId);
    return { ...request, transactionalId };
  }

  /** The groups' topic stays: it only says that offsets take part. */
  #withVisibleTopics(details: TransactionDetails, { principal }: Caller): TransactionDetails {
    const { access, metadata } = this.#options;
    const partitions = details.partitions.filter(({ topic }) => {
      if (access.allows(principal, "describeTopic", topic)) return true;
      const known = topicByName(metadata.image, topic);
      return known !== undefined && isInternal(known);
    });
    if (partitions.length === details.partitions.length) return details;
    return { ...details, partitions, hasHiddenTopics: true };
  }
}
