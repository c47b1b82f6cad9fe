import { formatBytes } from "@stratalog/base";
import type { Compaction } from "@stratalog/protocol";
import { useLoaded } from "../../browser/loading.ts";
import { offsetAnswers, placesOf } from "../../data/offsets.ts";
import { DataTable, paged } from "../../components/data-table.tsx";
import { Badge, LoadNote } from "../../components/notes.tsx";
import { Moment } from "../../components/texts.tsx";

const POLL_MS = 3_000;

async function compactionOf(topic: string) {
  const answers = await offsetAnswers(await placesOf([topic]), "earliest");
  return answers
    .flatMap(({ partition, compaction }) => (compaction ? { ...compaction, partition } : []))
    .toSorted((a, b) => a.partition - b.partition);
}

export function CompactionTab({ topic }: { topic: string }) {
  const loaded = useLoaded(() => compactionOf(topic), [topic], POLL_MS);
  const { rows, pager } = paged(loaded.data ?? []);
  return (
    <>
      <LoadNote of={loaded} />
      <DataTable
        label="Compaction"
        rows={rows}
        columns={[
          { title: "Partition", cell: ({ partition }) => `Partition ${partition}` },
          {
            title: "Compacted to",
            variant: "number extra",
            cell: (row) => String(row.cleanOffset),
          },
          { title: "Size", variant: "number extra", cell: (row) => formatBytes(row.sizeBytes) },
          { title: "Backlog", variant: "number", cell: (row) => formatBytes(row.dirtyBytes) },
          { title: "Removed", variant: "number", cell: (row) => formatBytes(row.removedBytes) },
          { title: "Last compaction", variant: "extra", cell: lastCompaction },
        ]}
      />
      <div class="bar">{pager}</div>
    </>
  );
}

function lastCompaction({ progressPercent, lastCleanedMs }: Compaction) {
  if (progressPercent !== undefined) return <Badge tone="good">Running, {progressPercent}%</Badge>;
  return lastCleanedMs === undefined ? "Never" : <Moment timeMs={lastCleanedMs} />;
}
