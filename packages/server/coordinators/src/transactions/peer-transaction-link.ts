import { CodedError, type GroupNumber, present } from "@stratalog/base";
import {
  coordinatorOfProducer,
  type Joiner,
  type TransactionStatus,
} from "@stratalog/transactions";
import type { CoordinatorHost } from "../host/coordinator-host.ts";
import type { CoordinatorReplica } from "../host/coordinator-kind.ts";
import type { TransactionLink } from "../host/transaction-link.ts";
import { LeaderQueries, type LeaderQueriesOptions } from "./leader-queries.ts";
import { isDeleted } from "./partition-of-group.ts";
import { ANNOUNCE_CALL, type Query, SETTLE_CALL, STATE_CALL } from "./transaction-calls.ts";
import type { TransactionsPartition, TransactionsSettings } from "./transactions-partition.ts";

/** Both lookups are made on use, because the host and the replicas are built with the link. */
export interface PeerTransactionLinkOptions extends LeaderQueriesOptions {
  host(): CoordinatorHost<TransactionsSettings, TransactionsPartition>;
  /** The replica of a partition or of groups that runs on this broker. */
  replicaOf(
    group: GroupNumber,
  ): Pick<CoordinatorReplica, "admitTransaction" | "endTransaction"> | undefined;
}

const TOPIC_WAIT_MS = 2_000;

/** Makes and serves the calls `transaction.state`, `transaction.announce` and `transaction.settle`. */
export class PeerTransactionLink implements TransactionLink {
  readonly #options: PeerTransactionLinkOptions;
  readonly #states: LeaderQueries<TransactionStatus>;
  readonly #announcements: LeaderQueries<object>;
  readonly #settles: LeaderQueries<object>;

  constructor(options: PeerTransactionLinkOptions) {
    this.#options = options;
    this.#states = new LeaderQueries(STATE_CALL, options, (query) => this.#stateHere(query));
    this.#announcements = new LeaderQueries(ANNOUNCE_CALL, options, (query) =>
      this.#admitHere(query),
    );
    this.#settles = new LeaderQueries(SETTLE_CALL, options, (query) => this.#settleHere(query));
  }

  async ask(
    participant: number,
    producerId: number,
    joiner?: Joiner,
  ): Promise<TransactionStatus | undefined> {
    const host = this.#options.host();
    // A missing topic proves nothing, since the metadata may be behind. Only a coordinator can call
    // a producer unknown, so there must be one: also for a made-up id, or after a recovery.
    const { partitions } = host.topic ?? (await host.ensureTopic(TOPIC_WAIT_MS));
    const coordinator = partitions[coordinatorOfProducer(producerId, partitions.length)];
    const { group } = present(coordinator, "the producer's coordinator");
    return await this.#states.ask(group, { participant, producerId, joiner });
  }

  announce(participant: number, producerId: number, opened: TransactionStatus): void {
    const query = { participant, producerId, opened };
    // A participant that misses the announcement asks.
    this.#announcements.ask(participant as GroupNumber, query).catch(() => {});
  }

  async settle(participant: number, producerId: number, decided: TransactionStatus): Promise<void> {
    try {
      await this.#settles.ask(participant as GroupNumber, { participant, producerId, decided });
    } catch (error) {
      if (!isDeleted(this.#options.host().context.view.image, participant)) throw error;
    }
  }

  async #stateHere(query: Query): Promise<TransactionStatus | undefined> {
    const { participant, producerId, joiner } = query;
    const host = this.#options.host();
    const count = host.topic?.partitions.length;
    const replica = count && host.replicaOf(coordinatorOfProducer(producerId, count));
    if (!replica) throw this.#notHere(`the coordinator of producer ${producerId}`);
    return await replica.driver.status(producerId, participant, joiner);
  }

  #admitHere({ participant, producerId, opened }: Query): Promise<undefined> {
    const replica = this.#options.replicaOf(participant as GroupNumber);
    if (opened !== undefined) replica?.admitTransaction?.(producerId, opened);
    return Promise.resolve(undefined);
  }

  async #settleHere({ participant, producerId, decided }: Query): Promise<undefined> {
    const replica = this.#options.replicaOf(participant as GroupNumber);
    if (replica?.endTransaction === undefined) throw this.#notHere(`Raft group ${participant}`);
    await replica.endTransaction(producerId, decided);
    return undefined;
  }

  #notHere(what: string): CodedError {
    return new CodedError("NOT_LEADER", `broker ${this.#options.brokerId} does not run ${what}`);
  }
}
