import { deadLetterTopicOf } from "@stratalog/client";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo } from "../../browser/route.ts";
import { countText, plural } from "../../core/count-text.ts";
import { firstGroupSnippet } from "../../core/snippets.ts";
import { listAllTopics } from "../../data/cluster.ts";
import { loadMailbox, type Mailbox } from "../../data/dead-letters.ts";
import { may } from "../../data/session.ts";
import { CodeSample } from "../../components/code-sample.tsx";
import { DataTable, paged, type TableColumn } from "../../components/data-table.tsx";
import { PageHead } from "../../components/layout.tsx";
import { Badge, EmptyState, LoadNote } from "../../components/notes.tsx";
import { NoneVisible } from "../../components/rights.tsx";

export const MAILBOX_POLL_MS = 5_000;

const COLUMNS: readonly TableColumn<Mailbox>[] = [
  {
    title: "Topic",
    variant: "name",
    cell: ({ topic }) => <a href={linkTo(["dead-letters", topic])}>{topic}</a>,
  },
  { title: "State", cell: (mailbox) => <WaitingBadge mailbox={mailbox} /> },
  {
    title: "Sent back",
    variant: "number",
    cell: ({ sentCount, isProgressKnown, leaderlessCount }) =>
      isProgressKnown && leaderlessCount === 0 ? sentCount : undefined,
  },
];

export function WaitingBadge({
  mailbox: { waitingCount, leaderlessCount, isProgressKnown },
}: {
  mailbox: Mailbox;
}) {
  if (leaderlessCount > 0) return <Badge tone="bad">Leader missing</Badge>;
  if (!isProgressKnown) return <Badge>{plural(waitingCount, "letter")}</Badge>;
  return waitingCount === 0 ? (
    <Badge tone="good">None waiting</Badge>
  ) : (
    <Badge tone="warn">{countText(waitingCount)} waiting</Badge>
  );
}

export function MailboxesPage() {
  const topics = useLoaded(listAllTopics, [], 2 * MAILBOX_POLL_MS);
  const names = topics.data
    ?.map(({ name }) => name)
    .filter((name) => name.endsWith(deadLetterTopicOf("")));
  const { rows, pager } = paged(names ?? [], 25);
  const mailboxes = useLoaded(
    () => Promise.all(rows.map(loadMailbox)),
    [rows.join()],
    MAILBOX_POLL_MS,
  );
  return (
    <>
      <PageHead
        title="Dead letters"
        status={
          <p class="muted">
            records that a consumer gave up on; dead jobs stay in their{" "}
            <a href={linkTo(["queues"])}>queues</a>
          </p>
        }
      />
      <LoadNote of={rows.length === 0 ? topics : mailboxes} />
      {names?.length === 0 && (
        <div class="card">
          {may("describeTopic", "*") ? (
            <EmptyState title="No dead letters">
              <p>
                A consumer can set aside a record that keeps failing. It then waits here with its
                error, until you send it back.
              </p>
              <CodeSample
                snippet={(brokers) => ({ program: firstGroupSnippet(brokers).program })}
              />
            </EmptyState>
          ) : (
            <NoneVisible things="dead letters" />
          )}
        </div>
      )}
      {rows.length > 0 && mailboxes.data && (
        <DataTable label="Dead-letter topics" columns={COLUMNS} rows={mailboxes.data} />
      )}
      {pager}
    </>
  );
}
