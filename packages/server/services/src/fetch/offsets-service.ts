import type { Operation } from "@stratalog/access";
import { CodedError, idWindowError } from "@stratalog/base";
import type { IndexStatus } from "@stratalog/key-index";
import { idWindowMsOf, isImporting } from "@stratalog/metadata";
import type {
  EpochEnd,
  EpochQuery,
  ListedOffset,
  OffsetTarget,
  OpenTransaction,
  PartitionStatus,
  ProducerStatus,
  RecordDeletion,
} from "@stratalog/partition";
import type { Principal } from "../access/principal.ts";
import type { Call } from "../call.ts";
import type { DeletionBackups } from "../ports/deletion-backups.ts";
import { checkStatesKept } from "../topics/check-states-kept.ts";
import { checkUnprotected, type ProtectionSources } from "../topics/check-unprotected.ts";
import type { LocalReplica, PartitionFinder, PartitionName } from "../topics/partition-finder.ts";
import type { StatesSources } from "../topics/groups-with-states.ts";
import type { TransactionRights } from "../transactions/transaction-rights.ts";

type DeletionSources = ProtectionSources & StatesSources & { readonly backups: DeletionBackups };

/** A query for one offset of one partition. */
export interface OffsetQuery extends PartitionName {
  readonly at: OffsetTarget;
  /** The client's current leader epoch. */
  readonly leaderEpoch?: number;
}

/** Answer to one query. */
export type OffsetAnswer =
  | {
      readonly ok: true;
      readonly listed: ListedOffset;
      readonly status: PartitionStatus;
      readonly oldestOpen: OpenTransaction | undefined;
      readonly index: IndexStatus | undefined;
    }
  | { readonly ok: false; readonly error: unknown };

/** The result of a call for one partition, or why it failed. */
export type PartitionAnswer<Result> =
  { readonly ok: true; readonly result: Result } | { readonly ok: false; readonly error: unknown };

/**
 * Finds offsets of partitions, and deletes their oldest records. Answers in the order of the
 * queries. A failed query does not affect the others.
 */
export class OffsetsService {
  readonly #finder: PartitionFinder;
  readonly #transactionRights: TransactionRights;
  readonly #sources: DeletionSources;

  constructor(
    finder: PartitionFinder,
    transactionRights: TransactionRights,
    sources: DeletionSources,
  ) {
    this.#sources = sources;
    this.#transactionRights = transactionRights;
    this.#finder = finder;
  }

  /**
   * Finds a partition's start ("earliest"), its end ("latest"), its stable offset, the record with
   * the highest timestamp ("newest"), or a record by time.
   */
  async list(
    queries: readonly OffsetQuery[],
    principal: Principal,
  ): Promise<readonly OffsetAnswer[]> {
    const access = { operation: "describeTopic", principal } as const;
    const answers = await this.#each(queries, access, async ({ replica, keys }, query) => {
      const listed = await replica.listOffset(query.at, query.leaderEpoch);
      const { oldestOpen } = this.#transactionRights.boundsFor(principal, replica.bounds);
      return { listed, status: replica.describe(), oldestOpen, index: keys?.status };
    });
    return answers.map((answer) => {
      return answer.ok ? { ok: true, ...answer.result } : answer;
    });
  }

  /** Finds where the records of leader epochs end; undefined for an epoch that is not known yet. */
  endsOfEpochs(
    queries: readonly (PartitionName & EpochQuery)[],
    principal: Principal,
  ): Promise<readonly PartitionAnswer<EpochEnd | undefined>[]> {
    const access = { operation: "describeTopic", principal } as const;
    return this.#each(queries, access, async ({ replica }, query) => replica.endOfEpoch(query));
  }

  /** The producers that partitions remember, each with its open transaction. */
  describeProducers(
    partitions: readonly PartitionName[],
    principal: Principal,
  ): Promise<readonly PartitionAnswer<readonly ProducerStatus[]>[]> {
    const access = { operation: "fetch", principal } as const;
    return this.#each(partitions, access, async ({ replica }) => replica.describeProducers());
  }

  /** Deletes the records below an offset of each partition, and returns its new start offset. */
  deleteRecords(
    deletions: readonly (PartitionName & Pick<RecordDeletion, "before">)[],
    call: Call,
  ): Promise<readonly PartitionAnswer<number>[]> {
    const { principal, timeoutMs } = call;
    const access = { operation: "deleteRecords", principal } as const;
    const checks = new Map<string, Promise<void>>();
    return this.#each(deletions, access, async ({ replica }, { topic, partition, before }) => {
      await checks.getOrInsertComputed(topic, () => this.#checkDeletion(topic, call));
      const prepare = (offset: number): Promise<number> =>
        this.#sources.backups.backUp({ topic, records: { partition, before: offset } }, call);
      return await replica.deleteRecords({ before, timeoutMs, prepare }).catch((error: unknown) => {
        throw this.#inIdWindow(topic, CodedError.from(error)) ?? error;
      });
    });
  }

  async #checkDeletion(topic: string, call: Call): Promise<void> {
    await checkUnprotected(this.#sources, topic, "its records cannot be deleted", call);
    // The oldest record of a compacted topic is as current as the newest.
    if (!this.#finder.hasPolicy(topic, "delete") && !isImporting(this.#finder.settingsOf(topic))) {
      throw new CodedError(
        "INVALID_REQUEST",
        `topic ${topic} keeps the last record of each key; set cleanup.policy=compact,delete ` +
          "to delete records by offset",
        { details: { topic, cleanupPolicy: "compact" } },
      );
    }
    const harm = "deleting records would lose some of them";
    await checkStatesKept(this.#sources, { name: topic, code: "INVALID_REQUEST", harm }, call);
  }

  /** A client would retry the partition's own refusal, and a window may last for days. */
  #inIdWindow(topic: string, { details }: CodedError): CodedError | undefined {
    const hasWindow =
      "firstNeededOffset" in details && idWindowMsOf(this.#finder.settingsOf(topic)) > 0;
    return hasWindow ? idWindowError(topic, details) : undefined;
  }

  #each<Query extends PartitionName, Result>(
    queries: readonly Query[],
    access: { readonly operation: Operation; readonly principal: Principal },
    ask: (local: LocalReplica, query: Query) => Promise<Result>,
  ): Promise<readonly PartitionAnswer<Result>[]> {
    const answer = async (query: Query): Promise<PartitionAnswer<Result>> => {
      try {
        const local = this.#finder.findParts(query, access.operation, access.principal);
        return { ok: true, result: await ask(local, query) };
      } catch (error) {
        return { ok: false, error };
      }
    };
    return Promise.all(queries.map(answer));
  }
}
