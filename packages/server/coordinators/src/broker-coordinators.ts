import { END_REASONS, type EndReason } from "@stratalog/transactions";
import { type CoordinatorSettings, COORDINATORS } from "./coordinator-kinds.ts";
import { GroupCoordinators } from "./groups/group-coordinators.ts";
import { GROUPS_KIND } from "./groups/groups-kind.ts";
import type { CoordinatorContext } from "./host/coordinator-kind.ts";
import type { CoordinatorHosts } from "./host/coordinator-table.ts";
import type { TransactionLink } from "./host/transaction-link.ts";
import {
  PeerTransactionLink,
  type PeerTransactionLinkOptions,
} from "./transactions/peer-transaction-link.ts";
import { TransactionCoordinators } from "./transactions/transaction-coordinators.ts";
import { TRANSACTIONS_KIND } from "./transactions/transactions-kind.ts";

/** The coordinators of one broker. */
export interface BrokerCoordinators {
  readonly hosts: CoordinatorHosts<CoordinatorSettings>;
  readonly groups: GroupCoordinators;
  readonly transactions: TransactionCoordinators;
  readonly link: TransactionLink;
  /** Transactions that were decided here since the start. */
  readonly decidedCounts: ReadonlyMap<EndReason, number>;
}

/** Creates the hosts of all kinds, and begins to answer the calls of transactions. */
export function brokerCoordinators(
  context: Omit<CoordinatorContext, "transactions">,
  settings: CoordinatorSettings,
  peers: Omit<PeerTransactionLinkOptions, "brokerId" | "host">,
  table = COORDINATORS,
): BrokerCoordinators {
  const { brokerId } = context;
  const host = () => hosts.of(TRANSACTIONS_KIND);
  const link: TransactionLink = new PeerTransactionLink({ ...peers, brokerId, host });
  const decidedCounts = new Map(END_REASONS.map((reason) => [reason, 0]));
  const onDecided = (reason: EndReason): void => {
    decidedCounts.set(reason, (decidedCounts.get(reason) ?? 0) + 1);
  };
  const counted = { ...settings, transactions: { ...settings.transactions, onDecided } };
  const hosts = table.host({ ...context, transactions: link }, counted);
  const groups = hosts.of(GROUPS_KIND);
  const transactions = new TransactionCoordinators(host(), groups);
  return { hosts, groups: new GroupCoordinators(groups), transactions, link, decidedCounts };
}
