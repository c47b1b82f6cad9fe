import type { GroupMember, TopicPartitions } from "@stratalog/protocol";
import { momentText } from "../../browser/calendar.ts";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo } from "../../browser/route.ts";
import { partitionLabel } from "../../core/cluster-overview.ts";
import { countText, plural, totalOf } from "../../core/count-text.ts";
import { durationText } from "../../core/time-text.ts";
import { slopeOf, type Trend } from "../../core/trend.ts";
import { type GroupProgress, loadGroup, type PartitionLag } from "../../data/groups.ts";
import { Button } from "../../components/controls.tsx";
import { DataTable, paged, type TableColumn } from "../../components/data-table.tsx";
import { openDialog } from "../../components/dialog.tsx";
import { Meter, PageHead, Stat, TrendLine } from "../../components/layout.tsx";
import { Callout, EmptyState, LoadNote } from "../../components/notes.tsx";
import { ClientText } from "../../components/texts.tsx";
import { HeldReaders } from "../transactions/held-readers.tsx";
import { DeleteGroupDialog } from "./delete-group-dialog.tsx";
import { GroupStateBadge, LAG_POLL_MS, lagText } from "./group-details.tsx";
import { ResetDialog } from "./reset-dialog.tsx";

const shareText = (share: readonly TopicPartitions[]): string | undefined =>
  share.map(({ topic, partitions }) => `${topic} ${partitions.join(", ")}`).join("; ") || undefined;

const MEMBER_COLUMNS: readonly TableColumn<GroupMember>[] = [
  {
    title: "Member",
    cell: ({ clientId, instanceId, memberId }) => (
      <div class="setting">
        <ClientText text={clientId} />
        <small>
          <ClientText text={instanceId || memberId} />
        </small>
      </div>
    ),
  },
  {
    title: "Address",
    variant: "extra",
    cell: ({ clientAddress }) => clientAddress || "not connected",
  },
  { title: "Owns", cell: ({ owned }) => shareText(owned) },
  { title: "Should own", variant: "extra", cell: ({ target }) => shareText(target) },
];

export function GroupPage({ groupId }: { groupId: string }) {
  const loaded = useLoaded(() => loadGroup(groupId), [groupId], LAG_POLL_MS);
  const isGone = loaded.error?.code === "GROUP_NOT_FOUND";
  const progress = isGone ? undefined : loaded.data;
  return (
    <>
      <PageHead
        title={groupId}
        parent={{ label: "Groups", link: linkTo(["groups"]) }}
        status={progress && <GroupStateBadge state={progress.group.state} />}
      >
        {progress && (
          <>
            <Button
              changesCluster
              label="Delete group"
              needs={[["deleteGroup", groupId]]}
              onClick={() => openDialog(<DeleteGroupDialog progress={progress} />)}
            />
            <Button
              changesCluster
              variant="primary"
              icon="back"
              label="Reset offsets"
              needs={[["commitOffsets", groupId]]}
              onClick={() => openDialog(<ResetDialog progress={progress} />)}
            />
          </>
        )}
      </PageHead>
      {isGone ? (
        <div class="card">
          <EmptyState title="There is no such group">
            <p>A group exists from its first member or offset until it is deleted or expires.</p>
          </EmptyState>
        </div>
      ) : (
        <LoadNote of={loaded} />
      )}
      {progress && (
        <>
          <HiddenTopicsNote group={progress.group} />
          <MissedNote partitions={progress.partitions} />
          <HeldReaders
            topics={progress.topics}
            effect="Later records count as lag only after the transaction ends."
          />
          <dl class="card stats">
            <Stat label="Lag">
              {lagText(progress)} <small>records behind</small>
            </Stat>
            <Stat label="Outlook">{outlookOf(progress)}</Stat>
            <Stat label="Members">{progress.group.members.length}</Stat>
            <Stat label="Coordinator">Broker {progress.group.coordinatorId}</Stat>
          </dl>
          <LagChart trend={progress.trend} />
          <LagTable partitions={progress.partitions} />
          {progress.group.members.length > 0 && (
            <DataTable label="Members" columns={MEMBER_COLUMNS} rows={progress.group.members} />
          )}
        </>
      )}
    </>
  );
}

function HiddenTopicsNote({ group }: Pick<GroupProgress, "group">) {
  if (!group.hasHiddenTopics) return null;
  return (
    <Callout tone="warn">
      This group reads topics that you have no permission to see. Their lag is not included.
    </Callout>
  );
}

function MissedNote({ partitions }: Pick<GroupProgress, "partitions">) {
  const missed = totalOf(partitions, (each) => each.missed);
  if (missed === 0) return null;
  return (
    <Callout tone="warn">
      This group has missed {plural(missed, "record")}, deleted before it got there. The lag counts
      only records that exist.
    </Callout>
  );
}

function outlookOf({ group, lag, trend, isPartial, partitions }: GroupProgress) {
  const slope = slopeOf(trend);
  if (partitions.length === 0 || group.hasHiddenTopics) return "–";
  if (lag === 0 && !isPartial) return "Caught up";
  if (slope === undefined) return "–";
  if (slope < 0)
    return (
      <>
        {durationText((-1_000 * lag) / slope)} <small>to catch up</small>
      </>
    );
  return slope === 0 ? (
    "Steady"
  ) : (
    <>
      +{countText(60 * slope)} <small>a minute</small>
    </>
  );
}

function LagChart({ trend }: { trend: Trend }) {
  const clock = (index: number): string => momentText(trend.at(index)?.atMs ?? 0).slice(11, 19);
  return (
    <section class="card padded stack">
      <div class="bar apart">
        <h2>Lag over time</h2>
        <small>since this tab first showed the group</small>
      </div>
      <div class="chart">
        <small class="scale">
          <span>{countText(Math.max(1, ...trend.map(({ value }) => value)))}</span>
          <span>0</span>
        </small>
        <TrendLine trend={trend} />
        <small class="bar apart">
          <span>{clock(0)}</span>
          <span>{clock(-1)}</span>
        </small>
      </div>
    </section>
  );
}

function LagTable({ partitions }: { partitions: readonly PartitionLag[] }) {
  const { rows, pager } = paged(partitions);
  const top = partitions.reduce((most, { lag = 0 }) => Math.max(most, lag), 1);
  const unread = ({ topic, partition, committed = 0 }: PartitionLag): string =>
    linkTo(["topics", topic], { partition, from: "offset", at: committed });
  return (
    <>
      <DataTable
        label="Lag by partition"
        rows={rows}
        columns={[
          {
            title: "Partition",
            variant: "name",
            cell: (row) => (
              <a href={unread(row)} title="Show the records that it reads next">
                {partitionLabel(row)}
              </a>
            ),
          },
          {
            title: "Read by",
            variant: "extra",
            cell: ({ owner }) => owner && <ClientText text={owner.clientId || owner.memberId} />,
          },
          {
            title: "Committed",
            variant: "number",
            cell: ({ committed }) => `${committed ?? "nothing"}`,
          },
          { title: "End", variant: "number extra", cell: ({ end }) => `${end ?? "no leader"}` },
          {
            title: "Behind",
            variant: "number",
            cell: ({ lag }) =>
              lag === undefined ? undefined : (
                <div class="bar end">
                  {countText(lag)}
                  <Meter share={lag / top} />
                </div>
              ),
          },
        ]}
      />
      {pager}
    </>
  );
}
