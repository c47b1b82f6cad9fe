import { CodedError, type ErrorCode, newUnnamedId } from "@stratalog/base";
import type { ProducerIdentity } from "../produce/core/produce-batch.ts";
import { groupByTopic, type TopicPartition } from "../core/topic-partition.ts";
import type { CallLimits } from "../ports/transport.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { Coordinator } from "../connection/group-calls.ts";
import { CoordinatorLink, type LinkLimits } from "../connection/coordinator-link.ts";
import { abortedBy, commitUnknown } from "./endings.ts";

/** What to list in a transaction. */
export interface Participants {
  readonly partitions: readonly TopicPartition[];
  readonly groupIds: readonly string[];
}

/** A first Init that is repeated too soon may arrive after its repeat, and fence this producer. */
const FIRST_INIT_TIMEOUT_MS = 10_000;
/** The refusals of a commit by which the coordinator says that this very transaction was aborted. */
const ABORTED_CODES: readonly ErrorCode[] = [
  "TRANSACTION_ABORTED",
  "PRODUCER_FENCED",
  "INVALID_TRANSACTION_STATE",
];

/**
 * One instance of a transactional producer, as its coordinator knows it. After a transaction that
 * did not certainly commit the session is stale: it raises its epoch before the next one, so that
 * no late batch or request of the old transaction counts in the new one.
 */
export class WriterSession {
  readonly #cluster: Cluster;
  readonly #link: CoordinatorLink;
  readonly #transactionalId: string;
  readonly #isNamed: boolean;
  #timeoutMs: number;
  #identity: ProducerIdentity | undefined;
  #number = 0;
  #isStale = true;
  #fenced: CodedError | undefined;

  constructor(cluster: Cluster, transactionalId: string | undefined, timeoutMs: number) {
    this.#cluster = cluster;
    this.#isNamed = transactionalId !== undefined;
    this.#transactionalId = transactionalId ?? newUnnamedId(cluster.environment.random);
    this.#timeoutMs = timeoutMs;
    this.#link = new CoordinatorLink(cluster, (limits) => this.#find(limits));
  }

  /** What the batches carry; a new object for each epoch. */
  get identity(): ProducerIdentity | undefined {
    return this.#identity;
  }

  /** Names the current transaction in requests. */
  get writer() {
    return { transactionalId: this.#transactionalId, ...this.#instance, number: this.#number };
  }

  /** Set for good once a newer instance has taken over. */
  get fenced(): CodedError | undefined {
    return this.#fenced;
  }

  /** Sets the coordinator's timeout of the next transactions. A change takes a new epoch. */
  useTimeout(timeoutMs: number): void {
    if (timeoutMs !== this.#timeoutMs) this.#isStale = true;
    this.#timeoutMs = timeoutMs;
  }

  /** Resolves when the last transaction has ended everywhere, and the next may begin. */
  async ready(limits: LinkLimits): Promise<void> {
    if (this.#fenced !== undefined) throw this.#fenced;
    if (!this.#isStale) return;
    try {
      await this.#init(limits);
    } catch (thrown) {
      const error = CodedError.from(thrown);
      if (error.code !== "PRODUCER_FENCED" && error.code !== "TRANSACTION_NOT_FOUND") throw error;
      if (this.#isNamed) {
        const { message, details } = error;
        this.#fenced = new CodedError("PRODUCER_FENCED", message, { details });
        throw this.#fenced;
      }
      this.#identity = undefined;
      await this.#init(limits);
    }
  }

  /** Opens the transaction. An id that was forgotten while idle begins again, unnoticed. */
  async open(participants: Participants, limits: LinkLimits): Promise<void> {
    try {
      await this.add(participants, limits);
    } catch (thrown) {
      if (CodedError.from(thrown).code !== "TRANSACTION_NOT_FOUND") throw thrown;
      this.#isStale = true;
      await this.ready(limits);
      await this.add(participants, limits);
    }
  }

  async add({ partitions, groupIds }: Participants, limits: LinkLimits): Promise<void> {
    const request = { writer: this.writer, partitions: groupByTopic(partitions), groupIds };
    const adding = this.#link.call(limits, (connection, each) =>
      connection.call("TransactionService", "addToTransaction", request, each),
    );
    await adding.catch((thrown: unknown) => {
      throw this.#meaningOf(thrown);
    });
  }

  /** Rejects with one of the endings. The signal stops repeats, but no request on its way. */
  async commit(limits: LinkLimits): Promise<void> {
    const request = { writer: this.writer, outcome: "TRANSACTION_OUTCOME_COMMITTED" } as const;
    let sentCount = 0;
    try {
      await this.#link.call(limits, (connection, { timeoutMs }) => {
        sentCount++;
        return connection.call("TransactionService", "endTransaction", request, { timeoutMs });
      });
      this.#number++;
    } catch (thrown) {
      this.#isStale = true;
      const error = this.#meaningOf(thrown);
      // A repeat may be refused although the request before it has committed.
      const isRefusal = sentCount === 1 && !error.retriable && !error.outcomeUnknown;
      const isInterrupted = error.code === "ABORTED" || error.code === "CLOSED";
      const isAborted =
        sentCount === 0 || ABORTED_CODES.includes(error.code) || (isRefusal && !isInterrupted);
      throw isAborted ? abortedBy(error) : commitUnknown(this.#transactionalId, error);
    }
  }

  /**
   * Aborts the transaction and raises the epoch, as far as the time allows. Never rejects: without
   * a request to commit, the next transaction or the timeout does the same.
   */
  async abort(limits: LinkLimits): Promise<void> {
    this.#isStale = true;
    const request = { writer: this.writer, outcome: "TRANSACTION_OUTCOME_ABORTED" } as const;
    const ending = this.#link.call(limits, (connection, each) =>
      connection.call("TransactionService", "endTransaction", request, each),
    );
    await Promise.allSettled([ending]);
    if (limits.leftMs() > 0) await Promise.allSettled([this.ready(limits)]);
  }

  /** Lets the coordinator forget an id without a name. Never rejects: it would after an hour. */
  async close(limits: LinkLimits): Promise<void> {
    if (this.#isNamed || this.#isStale) return;
    const closing = this.#link.call(limits, (connection, each) =>
      connection.call("TransactionService", "closeTransactions", { writer: this.writer }, each),
    );
    await Promise.allSettled([closing]);
  }

  /** Only its own late Init can fence a producer without a name, which then begins again. */
  #meaningOf(thrown: unknown): CodedError {
    const error = CodedError.from(thrown);
    if (this.#isNamed || error.code !== "PRODUCER_FENCED") return error;
    const message = "the transaction was aborted: an earlier request of its producer came late";
    return new CodedError("TRANSACTION_ABORTED", message, { details: error.details });
  }

  get #instance(): { readonly producerId: number; readonly epoch: number } | undefined {
    const identity = this.#identity;
    return identity && { producerId: identity.producerId, epoch: identity.producerEpoch };
  }

  async #init(limits: LinkLimits): Promise<void> {
    const previous = this.#instance;
    const request = {
      transactionalId: this.#transactionalId,
      timeoutMs: this.#timeoutMs,
      previous,
    };
    const leastMs = previous === undefined && this.#isNamed ? FIRST_INIT_TIMEOUT_MS : 0;
    const { writer } = await this.#link.call(limits, (connection, each) => {
      const timeoutMs = Math.max(each.timeoutMs, Math.min(leastMs, limits.leftMs()));
      const patient = { ...each, timeoutMs };
      return connection.call("TransactionService", "initTransactions", request, patient);
    });
    if (writer === null) throw new CodedError("INTERNAL", "the coordinator named no producer");
    const { producerId, epoch: producerEpoch, number } = writer;
    this.#identity = { producerId, producerEpoch };
    this.#number = number;
    this.#isStale = false;
  }

  async #find(limits: CallLimits): Promise<Coordinator> {
    const { brokerId, host, port } = await this.#cluster.callAny({
      service: "TransactionService",
      method: "findTransactionCoordinator",
      request: { transactionalId: this.#transactionalId },
      effect: "read",
      isLookUp: true,
      ...limits,
    });
    return { brokerId, connection: this.#cluster.brokerAt(brokerId, host, port) };
  }
}
