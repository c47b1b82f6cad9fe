import { formatBytes } from "@stratalog/base";
import type { DamagedRange, ScrubDescription } from "@stratalog/protocol";
import { useLoaded } from "../../browser/loading.ts";
import { partitionLabel } from "../../core/cluster-overview.ts";
import { countText } from "../../core/count-text.ts";
import { durationText } from "../../core/time-text.ts";
import { describeScrubs } from "../../data/cluster.ts";
import { DataTable, type TableColumn } from "../../components/data-table.tsx";
import { Meter } from "../../components/layout.tsx";
import { Badge } from "../../components/notes.tsx";
import { ClientText, Moment } from "../../components/texts.tsx";

const WATCH_MS = 10_000;
const RANGES_MAX = 20;

interface RangeRow extends Omit<DamagedRange, "problem"> {
  readonly brokerId: number;
  /** Undefined while the range is damaged. */
  readonly atMs?: number;
  readonly detail: string;
}

const BROKER_COLUMNS: readonly TableColumn<ScrubDescription>[] = [
  { title: "Broker", cell: ({ brokerId }) => `Broker ${brokerId}` },
  { title: "State", cell: (scrub) => <State scrub={scrub} /> },
  {
    title: "Last complete pass",
    cell: ({ lastPass }) =>
      lastPass?.endedAtMs ? <Moment timeMs={lastPass.endedAtMs} /> : "None yet",
  },
  {
    title: "Verified",
    variant: "number extra",
    cell: ({ lastPass }) => (lastPass ? formatBytes(lastPass.verifiedBytes) : undefined),
  },
  { title: "Repaired", variant: "number extra", cell: ({ repaired }) => repaired.length },
  { title: "Damaged", variant: "number", cell: ({ damagedCount }) => damagedCount },
];

const RANGE_COLUMNS: readonly TableColumn<RangeRow>[] = [
  { title: "Broker", cell: ({ brokerId }) => `Broker ${brokerId}` },
  { title: "Partition", cell: partitionLabel },
  { title: "Offsets", cell: offsetsText },
  {
    title: "Outcome",
    cell: ({ atMs, detail }) => (
      <>
        {atMs === undefined ? (
          <Badge tone="bad">Damaged</Badge>
        ) : (
          <Badge tone="good">Repaired</Badge>
        )}{" "}
        <ClientText text={detail} />
      </>
    ),
  },
  { title: "Time", variant: "extra", cell: ({ atMs }) => atMs && <Moment timeMs={atMs} /> },
];

/** Shows nothing until a broker has reported on its scrub. */
export function ScrubSection({ brokerIds }: { brokerIds: readonly number[] }) {
  const { data: scrubs = [] } = useLoaded(
    () => describeScrubs(brokerIds),
    [brokerIds.join()],
    WATCH_MS,
  );
  if (scrubs.length === 0) return null;
  const ranges = rangesOf(scrubs);
  return (
    <section class="stack" aria-label="Scrubbing">
      <h2>Scrubbing</h2>
      <p class="muted">
        Each broker verifies its files in the background, and repairs damage from another replica or
        the archive. <code>strata cluster scrub --wait</code> starts a pass now.
      </p>
      <DataTable label="Scrubs of the brokers" columns={BROKER_COLUMNS} rows={scrubs} />
      {ranges.length > 0 && (
        <DataTable
          label="Damaged and repaired ranges"
          columns={RANGE_COLUMNS}
          rows={ranges.slice(0, RANGES_MAX)}
        />
      )}
      {ranges.length > RANGES_MAX && (
        <p class="muted">
          <code>strata cluster scrub</code> lists {countText(ranges.length - RANGES_MAX)} more.
        </p>
      )}
    </section>
  );
}

function State({ scrub: { runningPass, nextPassInMs, overdue } }: { scrub: ScrubDescription }) {
  const share = runningPass && runningPass.verifiedBytes / Math.max(1, runningPass.totalBytes);
  const rest = nextPassInMs === undefined ? "Off" : `Next pass in ${durationText(nextPassInMs)}`;
  return (
    <>
      {share !== null && <Meter share={share} />}{" "}
      {share === null ? rest : `${Math.floor(100 * share)}% verified`}{" "}
      {overdue && <Badge tone="warn">Overdue</Badge>}
    </>
  );
}

/** The damaged ones, then the repaired ones from the newest. */
function rangesOf(scrubs: readonly ScrubDescription[]): readonly RangeRow[] {
  const damaged = scrubs.flatMap(({ brokerId, damaged }) =>
    damaged.map((range) => ({ ...range, brokerId, detail: range.problem })),
  );
  const repaired = scrubs.flatMap(({ brokerId, repaired }) =>
    repaired.map((range) => ({ ...range, brokerId, detail: `from ${range.source}` })),
  );
  return [...damaged, ...repaired.toSorted((a, b) => b.atMs - a.atMs)];
}

/** A damaged frame may hold a command, which takes no offset. */
function offsetsText({ fromOffset, toOffset }: RangeRow): string {
  if (toOffset <= fromOffset) return `before ${fromOffset}`;
  return toOffset === fromOffset + 1 ? `${fromOffset}` : `${fromOffset} to ${toOffset - 1}`;
}
