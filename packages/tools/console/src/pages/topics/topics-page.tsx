import { formatBytes } from "@stratalog/base";
import { type Loaded, useLoaded } from "../../browser/loading.ts";
import { linkTo, parameter } from "../../browser/route.ts";
import { keptBy, recordRate, type TopicOverview } from "../../core/cluster-overview.ts";
import { countText, plural, totalOf } from "../../core/count-text.ts";
import { retentionText } from "../../core/topic-settings.ts";
import { answered } from "../../data/api.ts";
import { type ClusterWatch, listAllTopics, loadTopic, watchCluster } from "../../data/cluster.ts";
import { type GroupProgress, listAllGroups, progressOfListed } from "../../data/groups.ts";
import { lookUpBounds, placesOf } from "../../data/offsets.ts";
import { may } from "../../data/session.ts";
import { Button, isSearched, NameSearch } from "../../components/controls.tsx";
import { DataTable, largestFirst, paged, type TableColumn } from "../../components/data-table.tsx";
import { openDialog } from "../../components/dialog.tsx";
import { PageHead } from "../../components/layout.tsx";
import { Badge, LoadNote } from "../../components/notes.tsx";
import { NeedsAttention } from "../needs-attention.tsx";
import { DeletedTopicsLink, DeletedTopicsPage } from "./deleted-topics-page.tsx";
import { FirstTopic } from "./first-topic.tsx";
import { ProtectedBadge } from "./protected-badge.tsx";
import { CreateTopicDialog } from "./topic-dialogs.tsx";

const WATCH_MS = 3_000;
const LIST_MS = 5_000;
const SETTINGS_MS = 30_000;
const LAG_MS = 15_000;
/** The slowest group takes a call for each group, so with more of them the column is left out. */
const GROUPS_MAX = 100;
const SORTED_FIGURES = new Map<string, "recordCount" | "sizeBytes" | "storedBytes">([
  ["records", "recordCount"],
  ["size", "sizeBytes"],
  ["disk", "storedBytes"],
]);

interface Lags {
  readonly groups: readonly GroupProgress[];
  /** Whether a group may be missing. */
  readonly isPartial: boolean;
}

async function loadLags(): Promise<Lags | "too many"> {
  const { groups: listed, gap } = await listAllGroups();
  if (listed.length > GROUPS_MAX) return "too many";
  const groups = await progressOfListed(listed);
  return { groups, isPartial: gap !== undefined || groups.length < listed.length };
}

type Named = Pick<TopicOverview, "name"> & Partial<TopicOverview>;

/** Sizes and rates are in the brokers' reports, which need a right on the cluster. */
export function TopicsPage() {
  if (parameter("show") === "deleted") return <DeletedTopicsPage />;
  return may("describeCluster") ? <ReportedTopics /> : <ListedTopics />;
}

function ReportedTopics() {
  const loaded = useLoaded(watchCluster, [], WATCH_MS);
  const watch = loaded.data;
  const figure = SORTED_FIGURES.get(parameter("sort"));
  const topics = watch?.overview.topics;
  const sorted =
    topics && figure && largestFirst(topics, ({ partitions }) => keptBy(partitions)?.[figure]);
  return (
    <TopicList
      loaded={{ ...loaded, data: sorted ?? topics }}
      columns={watch ? columnsOf(watch) : []}
    />
  );
}

function ListedTopics() {
  const loaded = useLoaded(listAllTopics, [], LIST_MS);
  const isSorted = parameter("sort") === "records";
  const topics = loaded.data ?? [];
  const names = (isSorted ? topics : shownOf(topics).rows).map(({ name }) => name);
  const counts = useLoaded(() => countRecords(names), [names.join()], LIST_MS).data;
  const sorted = isSorted ? largestFirst(topics, ({ name }) => counts?.get(name)) : topics;
  return (
    <TopicList
      loaded={{ ...loaded, data: loaded.data && sorted }}
      columns={[
        {
          title: "Partitions",
          variant: "number extra",
          cell: ({ partitionCount }) => partitionCount,
        },
        {
          title: "Records",
          sortName: "records",
          variant: "number",
          cell: ({ name }) => counts?.get(name),
        },
      ]}
    />
  );
}

/** The records of each topic, from its offsets. A topic with a silent partition is left out. */
async function countRecords(names: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const places = await placesOf(names);
  const [startOf, endOf] = await lookUpBounds(places);
  const counts = new Map<string, number>();
  for (const place of places) {
    const count = (endOf(place) ?? Number.NaN) - (startOf(place) ?? Number.NaN);
    counts.set(place.topic, (counts.get(place.topic) ?? 0) + count);
  }
  return new Map([...counts].filter(([, count]) => !Number.isNaN(count)));
}

function shownOf<Topic extends Named>(topics: readonly Topic[]) {
  return paged(topics.filter(({ name }) => isSearched(name)));
}

function TopicList<Topic extends Named>({
  loaded,
  columns,
}: {
  loaded: Loaded<readonly Topic[]>;
  columns: readonly TableColumn<Topic>[];
}) {
  const topics = loaded.data;
  const { rows, pager } = shownOf(topics ?? []);
  const allColumns = useColumns(rows, columns);
  return (
    <>
      <PageHead title="Topics" status={topics && <Badge>{plural(topics.length, "topic")}</Badge>}>
        <DeletedTopicsLink />
        <Button
          changesCluster
          variant="primary"
          icon="plus"
          label="New topic"
          needs={[["createTopic"]]}
          onClick={() => openDialog(<CreateTopicDialog />)}
        />
      </PageHead>
      {/* This is the first page of those who may not see the Cluster page. */}
      {!may("describeCluster") && <NeedsAttention />}
      <LoadNote of={loaded} />
      {topics && topics.length === 0 && (
        <div class="card">
          <FirstTopic />
        </div>
      )}
      {topics && topics.length > 0 && (
        <>
          <div class="bar">
            <NameSearch label="Find a topic" />
            {pager}
          </div>
          <DataTable label="Topics" rows={rows} columns={allColumns} />
        </>
      )}
    </>
  );
}

/** All columns of the list. Settings take a call for each topic, so only those of `rows` are loaded. */
function useColumns<Topic extends Named>(
  rows: readonly Topic[],
  figures: readonly TableColumn<Topic>[],
): readonly TableColumn<Topic>[] {
  const lags = useLoaded(loadLags, [], LAG_MS).data;
  const names = rows.map(({ name }) => name);
  const described = useLoaded(() => answered(names.map(loadTopic)), [names.join()], SETTINGS_MS);
  const descriptionOf = (name: string) => described.data?.find((each) => each.name === name);
  return [
    {
      title: "Topic",
      variant: "name",
      isWide: true,
      cell: ({ name, partitions }) => (
        <div class="bar">
          <a href={linkTo(["topics", name])}>{name}</a>
          <ProtectedBadge topic={descriptionOf(name)} />
          {partitions?.some(({ leaderState }) => !leaderState) && (
            <Badge tone="bad">Leader missing</Badge>
          )}
        </div>
      ),
    },
    ...figures,
    {
      title: "Replicas",
      variant: "number",
      cell: ({ name }) => descriptionOf(name)?.replicationFactor,
    },
    {
      title: "Retention",
      cell: ({ name }) => {
        const topic = descriptionOf(name);
        return topic && retentionText(topic);
      },
    },
    ...(lags === "too many" ? [] : [slowestGroupColumn(lags)]),
  ];
}

function columnsOf({ overview, before }: ClusterWatch): readonly TableColumn<TopicOverview>[] {
  return [
    { title: "Partitions", variant: "number extra", cell: ({ partitions }) => partitions.length },
    {
      title: "Records",
      sortName: "records",
      variant: "number",
      cell: ({ partitions }) => {
        const kept = keptBy(partitions);
        return kept && kept.countPrefix + countText(kept.recordCount);
      },
    },
    {
      title: "Size",
      sortName: "size",
      variant: "number",
      cell: ({ partitions }) => {
        const kept = keptBy(partitions);
        return kept && formatBytes(kept.sizeBytes);
      },
    },
    { title: "On disk", sortName: "disk", variant: "number extra", cell: storedCell },
    {
      title: "Records/s",
      variant: "number extra",
      cell: ({ partitions }) =>
        before === overview || !keptBy(partitions)
          ? undefined
          : recordRate(before, partitions, overview.atMs),
    },
  ];
}

function storedCell({ partitions }: TopicOverview) {
  const kept = keptBy(partitions);
  if (kept === undefined) return undefined;
  const { storedBytes, compressionBacklogBytes: backlogBytes } = kept;
  return (
    <div class="lines">
      {formatBytes(storedBytes)}
      {backlogBytes > 0 && <small>{formatBytes(backlogBytes)} to compress</small>}
    </div>
  );
}

function slowestGroupColumn(lags: Lags | undefined): TableColumn<Named> {
  const { groups = [], isPartial = false } = lags ?? {};
  const cell = ({ name }: Named) => {
    const [slowest] = groups
      .filter(({ topics }) => topics.includes(name))
      .map(({ group, partitions }) => {
        const own = partitions.filter(({ topic }) => topic === name);
        const isExact = own.every(({ lag, end }) => lag !== undefined || end === 0);
        return { id: group.groupId, lag: totalOf(own, ({ lag }) => lag), isExact };
      })
      .sort((a, b) => b.lag - a.lag);
    if (slowest === undefined) return isPartial ? <span class="muted">Unknown</span> : undefined;
    return (
      <div class="bar end">
        <a href={linkTo(["groups", slowest.id])}>{slowest.id}</a>
        <span class="muted">
          {slowest.isExact ? "" : "≥ "}
          {countText(slowest.lag)} behind
        </span>
      </div>
    );
  };
  const title = may("describeGroup", "*") ? "Slowest group" : "Slowest group you may see";
  return {
    title: isPartial ? "Slowest group that answered" : title,
    variant: "number extra",
    cell,
  };
}
