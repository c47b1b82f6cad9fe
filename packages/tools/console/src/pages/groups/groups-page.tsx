import type { GroupSummary } from "@stratalog/protocol";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo, parameter } from "../../browser/route.ts";
import { plural } from "../../core/count-text.ts";
import { firstGroupSnippet } from "../../core/snippets.ts";
import { type GroupProgress, listAllGroups, progressOfListed } from "../../data/groups.ts";
import { may } from "../../data/session.ts";
import { CodeSample } from "../../components/code-sample.tsx";
import { isSearched, NameSearch } from "../../components/controls.tsx";
import { DataTable, largestFirst, paged, type TableColumn } from "../../components/data-table.tsx";
import { PageHead, TrendLine } from "../../components/layout.tsx";
import {
  Callout,
  CountBadge,
  EmptyState,
  ErrorNote,
  LoadNote,
  UnknownState,
} from "../../components/notes.tsx";
import { NoneVisible } from "../../components/rights.tsx";
import { ClientText } from "../../components/texts.tsx";
import { GroupStateBadge, LAG_POLL_MS, lagText } from "./group-details.tsx";

const LIST_MS = 10_000;
const PAGE_GROUPS = 25;

type Row = GroupSummary & { readonly progress: GroupProgress | undefined };

const COLUMNS: readonly TableColumn<Row>[] = [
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
    sortName: "lag",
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

/** A lag takes a call for each group, so all lags are loaded only to sort by them. */
function useRows(groups: readonly GroupSummary[]) {
  const isByLag = parameter("sort") === "lag";
  const found = groups.filter(({ groupId }) => isSearched(groupId));
  const byName = paged(found, PAGE_GROUPS).rows;
  const lags = useLoaded(
    async () => progressOfListed(isByLag ? (await listAllGroups()).groups : byName),
    [isByLag || JSON.stringify(byName)],
    isByLag ? LIST_MS : LAG_POLL_MS,
  );
  const progressOf = new Map(lags.data?.map((each) => [each.group.groupId, each]));
  const all = found.map((group): Row => ({ ...group, progress: progressOf.get(group.groupId) }));
  const isSorting = isByLag && lags.data === undefined;
  const sorted = isByLag ? largestFirst(all, ({ progress }) => progress?.lag) : all;
  return { ...paged(isSorting ? [] : sorted, PAGE_GROUPS), isSorting, error: lags.error };
}

export function GroupsPage() {
  const listed = useLoaded(listAllGroups, [], LIST_MS);
  const { groups = [], gap } = listed.data ?? {};
  const { rows, pager, isSorting, error } = useRows(groups);
  const isPartial = gap !== undefined;
  const isEmpty = listed.data?.groups.length === 0;
  const noMatch = isPartial ? "No match among the groups that could be listed." : undefined;
  return (
    <>
      <PageHead
        title="Groups"
        status={
          listed.data && (
            <CountBadge
              count={groups.length}
              text={plural(groups.length, "group")}
              isPartial={isPartial}
            />
          )
        }
      />
      <LoadNote of={listed} />
      {!listed.error && <ErrorNote error={error} />}
      {isPartial && <Callout tone="warn">{gap}, so groups may be missing.</Callout>}
      {isEmpty && isPartial && <UnknownState things="groups" />}
      {isEmpty && !isPartial && (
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
          <DataTable
            label="Groups"
            rows={rows}
            columns={COLUMNS}
            whenEmpty={isSorting ? "Loading the lag of every group…" : noMatch}
          />
        </>
      )}
    </>
  );
}
