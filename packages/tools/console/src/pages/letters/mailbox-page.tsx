import { originalHeaders, readDeadLetter } from "@stratalog/client";
import { redriveGroupOf } from "@stratalog/client/internal";
import { useMemo } from "preact/hooks";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo, linkWith, parameter, setParameters } from "../../browser/route.ts";
import { partitionLabel } from "../../core/cluster-overview.ts";
import { countText } from "../../core/count-text.ts";
import { exactFilter } from "../../core/filter-syntax.ts";
import type { PlacedRecord, RecordRow } from "../../core/record-row.ts";
import { loadMailbox, type Mailbox, wasSentBack } from "../../data/dead-letters.ts";
import { redrivePermissions } from "../../data/redrive.ts";
import { rightText } from "../../data/session.ts";
import { Button, Segments } from "../../components/controls.tsx";
import { openDialog } from "../../components/dialog.tsx";
import { PageHead } from "../../components/layout.tsx";
import { Badge, Callout, EmptyState, LoadNote } from "../../components/notes.tsx";
import { ClientText, PreviewText } from "../../components/texts.tsx";
import { FilterBar, queryInRoute, useTyped } from "../records/query-controls.tsx";
import { RecordBrowser } from "../records/record-browser.tsx";
import type { RecordColumn } from "../records/record-list.tsx";
import { SendDialog } from "../records/send-dialog.tsx";
import { MAILBOX_POLL_MS, WaitingBadge } from "./mailboxes-page.tsx";
import { SendAllDialog, SendOneDialog } from "./redrive-dialogs.tsx";

const ERRORS_SHOWN = 4;

const COLUMNS: readonly RecordColumn[] = [
  {
    title: "Origin",
    width: "origin",
    cell: ({ letter }) => letter && <ClientText text={partitionLabel(letter)} />,
  },
  {
    title: "Key",
    width: "key",
    cell: ({ key }) => <PreviewText preview={key} whenNull="no key" />,
  },
  {
    title: "Why it failed",
    width: "rest",
    cell: ({ letter }) =>
      letter ? <ClientText text={letter.error} /> : <i class="muted">not a dead letter</i>,
  },
  { title: "Attempts", width: "size", cell: ({ letter }) => letter?.attempts },
];

export function MailboxPage({ topic }: { topic: string }) {
  const loaded = useLoaded(() => loadMailbox(topic), [topic], MAILBOX_POLL_MS);
  const mailbox = loaded.data;
  return (
    <>
      <PageHead
        title={topic}
        parent={{ label: "Dead letters", link: linkTo(["dead-letters"]) }}
        status={mailbox && <WaitingBadge mailbox={mailbox} />}
      >
        {mailbox && (
          <Button
            changesCluster
            variant="primary"
            icon="back"
            label="Send all back"
            needs={redrivePermissions(topic)}
            isDisabled={mailbox.waitingCount === 0}
            onClick={() => openDialog(<SendAllDialog mailbox={mailbox} />)}
          />
        )}
      </PageHead>
      <LoadNote of={loaded} />
      {mailbox?.isProgressKnown === false && (
        <Callout tone="plain">
          Letters that were sent back are listed too. To tell them apart and to send letters back,
          you need <b>{rightText("commitOffsets", redriveGroupOf(topic))}</b>.
        </Callout>
      )}
      {mailbox && <Letters mailbox={mailbox} />}
    </>
  );
}

function Letters({ mailbox }: { mailbox: Mailbox }) {
  const { topic, partitions } = mailbox;
  const show = parameter("show") === "All" ? "All" : "Waiting";
  const query = useMemo(() => {
    const asked = queryInRoute(topic);
    if (typeof asked === "string") return asked;
    // The list ends where the count does, so it has exactly what "Send all back" would send.
    const ceilings = new Map(partitions.map(({ partition, end }) => [partition, end]));
    if (show === "All") return { ...asked, ceilings };
    const floors = new Map(partitions.map(({ partition, progress }) => [partition, progress.next]));
    const omitted = new Map(
      partitions.map(({ partition, progress }) => [partition, progress.sent]),
    );
    return { ...asked, floors, ceilings, omitted };
  }, [useTyped("q"), show, JSON.stringify(partitions)]);
  return (
    <>
      <FilterBar>
        <Segments
          label="Show"
          choices={["Waiting", "All"]}
          value={show}
          onChange={(choice) => setParameters({ show: choice })}
        />
      </FilterBar>
      {typeof query === "string" ? (
        <Callout tone="bad">{query}</Callout>
      ) : (
        <RecordBrowser
          query={query}
          live="off"
          columns={COLUMNS}
          empty={
            <EmptyState title="No dead letters are waiting">
              <p>Select All to see the ones that were sent back.</p>
            </EmptyState>
          }
          summary={(rows) => <CommonErrors rows={rows} />}
          actions={(record) => <LetterActions mailbox={mailbox} record={record} />}
        />
      )}
    </>
  );
}

function CommonErrors({ rows }: { rows: readonly RecordRow[] }) {
  const counts = new Map<string, number>();
  for (const { letter } of rows)
    if (letter) counts.set(letter.error, (counts.get(letter.error) ?? 0) + 1);
  if (counts.size < 2) return null;
  return (
    <div class="bar extra">
      <small>Most common in this list</small>
      {[...counts]
        .sort((a, b) => b[1] - a[1])
        .slice(0, ERRORS_SHOWN)
        .map(([error, count]) => (
          <a
            key={error}
            class="badge"
            data-tone="plain"
            href={linkWith({ q: exactFilter("header.dlq.error", error) })}
          >
            {countText(count)} × <ClientText text={error} lengthMax={48} />
          </a>
        ))}
    </div>
  );
}

function LetterActions({ mailbox, record }: { mailbox: Mailbox; record: PlacedRecord }) {
  const letter = readDeadLetter(record.headers);
  if (letter === undefined) return null;
  if (wasSentBack(mailbox, record)) return <Badge tone="good">Was sent back</Badge>;
  const original = {
    ...record,
    partition: letter.partition,
    headers: originalHeaders(record.headers),
  };
  return (
    <>
      <Button
        changesCluster
        icon="back"
        label="Send back"
        needs={redrivePermissions(mailbox.topic, letter.topic)}
        onClick={() =>
          openDialog(<SendOneDialog mailbox={mailbox} record={record} letter={letter} />)
        }
      />
      <Button
        changesCluster
        label="Edit and send a copy"
        needs={[["produce", letter.topic]]}
        onClick={() => openDialog(<SendDialog topic={letter.topic} record={original} />)}
      />
    </>
  );
}
