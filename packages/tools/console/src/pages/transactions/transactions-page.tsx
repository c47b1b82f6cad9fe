import type { TransactionSummary } from "@stratalog/protocol";
import { useLoaded } from "../../browser/loading.ts";
import { parameter, setParameters } from "../../browser/route.ts";
import { countText } from "../../core/count-text.ts";
import { exactDurationText } from "../../core/time-text.ts";
import { apiSession } from "../../data/api.ts";
import { may } from "../../data/session.ts";
import { listTransactions } from "../../data/transactions.ts";
import { Button, SearchBox } from "../../components/controls.tsx";
import { DataTable, paged, type TableColumn } from "../../components/data-table.tsx";
import { PageHead } from "../../components/layout.tsx";
import {
  Callout,
  CountBadge,
  EmptyState,
  LoadNote,
  UnknownState,
} from "../../components/notes.tsx";
import { NoneVisible } from "../../components/rights.tsx";
import {
  AbortButton,
  ageText,
  TRANSACTION_POLL_MS,
  TransactionIdLink,
  TransactionStateBadge,
} from "./transaction-details.tsx";

const COLUMNS: readonly TableColumn<TransactionSummary>[] = [
  {
    title: "Transactional id",
    variant: "name",
    cell: ({ transactionalId }) => <TransactionIdLink id={transactionalId} />,
  },
  { title: "State", cell: ({ state }) => <TransactionStateBadge state={state} /> },
  { title: "Age", variant: "number", cell: ageText },
  {
    title: "Timeout",
    variant: "number extra",
    cell: ({ timeoutMs }) => exactDurationText(timeoutMs),
  },
  {
    title: "Partitions",
    variant: "number extra",
    cell: ({ state, partitionCount, hasHiddenTopics }) => {
      if (state === "idle") return undefined;
      return hasHiddenTopics ? `> ${partitionCount}` : partitionCount;
    },
  },
];
const ACTION_COLUMN: TableColumn<TransactionSummary> = {
  title: "Action",
  variant: "number",
  cell: (row) =>
    row.state === "open" ? <AbortButton transaction={row} variant="quiet" /> : undefined,
};

export function TransactionsPage() {
  const [prefix, includeIdle] = [parameter("q"), parameter("idle") === "on"];
  const load = () => listTransactions({ prefix, includeIdle });
  const listed = useLoaded(load, [prefix, includeIdle], TRANSACTION_POLL_MS);
  const { transactions = [], gap, isCut = false } = listed.data ?? {};
  const { rows, pager } = paged(transactions, 25);
  const openCount = transactions.filter(({ state }) => state === "open").length;
  const hasTable = transactions.length > 0 || prefix !== "";
  const toggleIdle = (): void =>
    setParameters({ idle: includeIdle ? undefined : "on", page: undefined });
  return (
    <>
      <PageHead
        title="Transactions"
        status={
          listed.data && (
            <CountBadge
              count={openCount}
              text={`${countText(openCount)} open`}
              isPartial={gap !== undefined || isCut}
            />
          )
        }
      />
      <div class="bar">
        <SearchBox
          label="Id begins with"
          value={prefix}
          onChange={(q) => setParameters({ q, page: undefined })}
        />
        <Button label="Show idle ids" isPressed={includeIdle} onClick={toggleIdle} />
        {pager}
      </div>
      <LoadNote of={listed} />
      {gap !== undefined && <Callout tone="warn">{gap}, so transactions may be missing.</Callout>}
      {hasTable && !may("describeTransaction", `${prefix}*`) && (
        <Callout tone="plain">The list has only the transactions that you may see.</Callout>
      )}
      {isCut && (
        <Callout tone="warn">
          A broker has too many ids to list. Type the beginning of an id to find the others.
        </Callout>
      )}
      {listed.data &&
        (gap !== undefined && transactions.length === 0 ? (
          <UnknownState things="open transactions" />
        ) : hasTable ? (
          <DataTable
            label="Transactions"
            rows={rows}
            columns={apiSession.isReadOnly ? COLUMNS : [...COLUMNS, ACTION_COLUMN]}
          />
        ) : (
          <NoTransactions />
        ))}
    </>
  );
}

function NoTransactions() {
  return (
    <div class="card">
      {may("describeTransaction", "*") ? (
        <EmptyState title="No transaction is open">
          <p>
            Most last only milliseconds. One that stays open blocks the readers of its partitions,
            and appears here.
          </p>
        </EmptyState>
      ) : (
        <NoneVisible things="transactions" />
      )}
    </div>
  );
}
