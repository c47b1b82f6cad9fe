import { formatBytes } from "@stratalog/base";
import type { PartitionArchive, TopicDescription } from "@stratalog/protocol";
import { useLoaded } from "../../browser/loading.ts";
import { visible } from "../../core/byte-text.ts";
import { durationText } from "../../core/time-text.ts";
import { offsetAnswers, placesOf } from "../../data/offsets.ts";
import { DataTable, paged } from "../../components/data-table.tsx";
import { Badge, Callout, LoadNote } from "../../components/notes.tsx";

const POLL_MS = 3_000;
const TROUBLES_MAX = 3;

export function hasArchive(topic: TopicDescription | undefined): boolean {
  const entry = topic?.config.find(({ name }) => name === "remote.storage.enable");
  return entry?.value.trim().toLowerCase() === "true";
}

async function archivesOf(topic: string) {
  const answers = await offsetAnswers(await placesOf([topic]), "earliest");
  return answers
    .flatMap(({ partition, archive }) => (archive ? { ...archive, partition } : []))
    .toSorted((a, b) => a.partition - b.partition);
}

export function ArchiveTab({ topic }: { topic: string }) {
  const loaded = useLoaded(() => archivesOf(topic), [topic], POLL_MS);
  const { rows, pager } = paged(loaded.data ?? []);
  const troubles = new Set(loaded.data?.flatMap(({ trouble }) => trouble ?? []));
  return (
    <>
      <LoadNote of={loaded} />
      {[...troubles].slice(0, TROUBLES_MAX).map((trouble) => (
        <Callout key={trouble} tone="bad">
          <p>
            <b>Error:</b> {visible(trouble)}
          </p>
        </Callout>
      ))}
      <DataTable
        label="Archive"
        rows={rows}
        columns={[
          { title: "Partition", cell: ({ partition }) => `Partition ${partition}` },
          { title: "Archived to", variant: "number extra", cell: (row) => String(row.endOffset) },
          {
            title: "Local from",
            variant: "number extra",
            cell: (row) => String(row.localStartOffset),
          },
          { title: "Local", variant: "number", cell: (row) => formatBytes(row.localBytes) },
          {
            title: "Archived",
            variant: "number",
            cell: ({ archivedBytes: bytes }) => (bytes === undefined ? bytes : formatBytes(bytes)),
          },
          { title: "Waiting", variant: "number extra", cell: waiting },
          { title: "State", cell: state },
        ]}
      />
      <div class="bar">{pager}</div>
    </>
  );
}

function waiting({ pendingBytes, pendingMs }: PartitionArchive): string | undefined {
  if (pendingBytes === 0) return undefined;
  return `${formatBytes(pendingBytes)} for ${durationText(pendingMs)}`;
}

function state({ trouble, overdue, paused }: PartitionArchive) {
  if (trouble !== undefined) return <Badge tone="bad">Failing</Badge>;
  if (overdue) return <Badge tone="bad">Overdue</Badge>;
  return paused ? <Badge tone="warn">Paused</Badge> : <Badge tone="good">OK</Badge>;
}
