import type { GroupSummary } from "@stratalog/protocol";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo } from "../../browser/route.ts";
import { plural } from "../../core/count-text.ts";
import { firstGroupSnippet } from "../../core/snippets.ts";
import { type GroupProgress, listAllGroups, progressOfListed } from "../../data/groups.ts";
import { may } from "../../data/session.ts";
import { CodeSample } from "../../components/code-sample.tsx";
import { isSearched, NameSearch } from "../../components/controls.tsx";
import { DataTable, paged, type TableColumn } from "../../components/data-table.tsx";
import { PageHead, TrendLine } from "../../components/layout.tsx";
import { Badge, Callout, EmptyState, LoadNote } from "../../components/notes.tsx";
import { NoneVisible } from "../../components/rights.tsx";
import { ClientText } from "../../components/texts.tsx";
import { GroupStateBadge, LAG_POLL_MS, lagText } from "./group-details.tsx";

const LIST_MS = 10_000;

const COLUMNS: readonly TableColumn<GroupSummary & { progress: GroupProgress | undefined }>[] = [
  {
    title: "Group",
    variant: "name",
    cell: ({ groupId }) => (
      <a href={linkTo(["groups", groupId])}>
        <ClientText text={groupId} />
      </a>
    ),
  },
  { title: "State", cell: ({ state }) => <GroupStateBadge state={state} /> },
  {
    title: "Reads",
    variant: "extra",
    cell: ({ progress }) =>
      progress && <ClientText text={progress.topics.join(", ")} lengthMax={60} />,
  },
  { title: "Members", variant: "number extra", cell: ({ memberCount }) => memberCount },
  {
    title: "Records behind",
    variant: "number",
    cell: ({ progress }) =>
      progress?.topics.length || progress?.isPartial ? <b>{lagText(progress)}</b> : undefined,
  },
  {
    title: "Over time",
    variant: "number extra",
    cell: ({ progress }) => progress && <TrendLine trend={progress.trend} />,
  },
];

export function GroupsPage() {
  const listed = useLoaded(listAllGroups, [], LIST_MS);
  const { groups = [], silentCount = 0 } = listed.data ?? {};
  const { rows, pager } = paged(
    groups.filter(({ groupId }) => isSearched(groupId)),
    25,
  );
  const lags = useLoaded(() => progressOfListed(rows), [JSON.stringify(rows)], LAG_POLL_MS).data;
  const shown = rows.map((row) => ({
    ...row,
    progress: lags?.find(({ group }) => group.groupId === row.groupId),
  }));
  return (
    <>
      <PageHead
        title="Groups"
        status={listed.data && <Badge>{plural(groups.length, "group")}</Badge>}
      />
      <LoadNote of={listed} />
      {silentCount > 0 && (
        <Callout tone="warn">
          {plural(silentCount, "broker")} did not respond, so groups may be missing.
        </Callout>
      )}
      {listed.data?.groups.length === 0 && (
        <div class="card">
          {may("describeGroup", "*") ? (
            <EmptyState title="No consumer groups yet">
              <p>
                The members of a group share a topic's partitions, and the cluster remembers how far
                they have read.
              </p>
              <CodeSample snippet={firstGroupSnippet} />
            </EmptyState>
          ) : (
            <NoneVisible things="groups" />
          )}
        </div>
      )}
      {groups.length > 0 && (
        <>
          <div class="bar">
            <NameSearch label="Find a group" />
            {pager}
          </div>
          <DataTable label="Groups" rows={shown} columns={COLUMNS} />
        </>
      )}
    </>
  );
}
