import type { TopicPartitions, TransactionSummary } from "@stratalog/protocol";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo } from "../../browser/route.ts";
import { exactDurationText } from "../../core/time-text.ts";
import { callApi } from "../../data/api.ts";
import { transactionPermissions } from "../../data/transactions.ts";
import { DataTable, paged, type TableColumn } from "../../components/data-table.tsx";
import { PageHead, Stat } from "../../components/layout.tsx";
import { Callout, EmptyState, LoadNote } from "../../components/notes.tsx";
import { IfAllowed } from "../../components/rights.tsx";
import {
  AbortButton,
  ageText,
  TRANSACTION_POLL_MS,
  TransactionStateBadge,
} from "./transaction-details.tsx";

const PARENT = { label: "Transactions", link: linkTo(["transactions"]) };
const OUTCOMES: Partial<Record<TransactionSummary["lastOutcome"], string>> = {
  TRANSACTION_OUTCOME_COMMITTED: "Committed",
  TRANSACTION_OUTCOME_ABORTED: "Aborted",
};

const COLUMNS: readonly TableColumn<TopicPartitions>[] = [
  {
    title: "Topic",
    variant: "name",
    cell: ({ topic }) =>
      topic === "__groups" ? "Offsets of groups" : <a href={linkTo(["topics", topic])}>{topic}</a>,
  },
  { title: "Partition numbers", cell: ({ partitions }) => partitions.join(", ") },
];

export function TransactionPage({ id }: { id: string }) {
  const [permission] = transactionPermissions("describeTransaction", id);
  if (permission === undefined) return <AllowedTransaction id={id} />;
  return (
    <IfAllowed to={permission} title={id}>
      <AllowedTransaction id={id} />
    </IfAllowed>
  );
}

function AllowedTransaction({ id }: { id: string }) {
  const load = () => callApi("describeTransaction", { transactionalId: id });
  const loaded = useLoaded(load, [id], TRANSACTION_POLL_MS);
  const isGone = loaded.error?.code === "TRANSACTION_NOT_FOUND";
  const transaction = isGone ? undefined : loaded.data?.transaction;
  const { rows, pager } = paged(loaded.data?.partitions ?? []);
  return (
    <>
      <PageHead
        title={id}
        parent={PARENT}
        status={transaction && <TransactionStateBadge state={transaction.state} />}
      >
        {transaction && <AbortButton transaction={transaction} variant="danger" />}
      </PageHead>
      {isGone ? (
        <div class="card">
          <EmptyState title="There is no such transactional id">
            <p>An id is forgotten when its producer has closed, or has long been idle.</p>
          </EmptyState>
        </div>
      ) : (
        <LoadNote of={loaded} />
      )}
      {transaction && (
        <>
          <dl class="card stats">
            <Stat label="Age">{ageText(transaction) ?? "–"}</Stat>
            <Stat label="Timeout">{exactDurationText(transaction.timeoutMs)}</Stat>
            <Stat label="Last transaction">{OUTCOMES[transaction.lastOutcome] ?? "–"}</Stat>
            <Stat label="Coordinator">Broker {transaction.coordinatorId}</Stat>
          </dl>
          <p class="muted">
            Producer {String(transaction.producerId)}, epoch {transaction.epoch}
          </p>
          {transaction.hasHiddenTopics && (
            <Callout tone="warn">
              This transaction also writes to topics that you have no permission to see.
            </Callout>
          )}
          {rows.length > 0 && <DataTable label="Partitions" rows={rows} columns={COLUMNS} />}
          {pager}
        </>
      )}
    </>
  );
}
