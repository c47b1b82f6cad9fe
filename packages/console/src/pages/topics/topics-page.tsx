import { formatBytes } from "@stratalog/base";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo } from "../../browser/route.ts";
import { keptBy, recordRate, type TopicPicture } from "../../core/cluster-picture.ts";
import { countText, plural, totalOf } from "../../core/count-text.ts";
import { type ClusterWatch, watchCluster } from "../../data/cluster.ts";
import { type GroupProgress, listAllGroups, progressOfListed } from "../../data/groups.ts";
import { Button, isSearched, NameSearch } from "../../parts/controls.tsx";
import { DataTable, paged, type TableColumn } from "../../parts/data-table.tsx";
import { openDialog } from "../../parts/dialog.tsx";
import { PageHead } from "../../parts/layout.tsx";
import { Badge, LoadNote } from "../../parts/notes.tsx";
import { FirstTopic } from "./first-topic.tsx";
import { CreateTopicDialog } from "./topic-dialogs.tsx";

const WATCH_MS = 3_000;
const LAG_MS = 15_000;
/** The slowest group takes a call for each group, so with more of them the column is left out. */
const GROUPS_MAX = 100;

async function loadLags(): Promise<readonly GroupProgress[] | "too many"> {
  const { groups } = await listAllGroups();
  return groups.length > GROUPS_MAX ? "too many" : await progressOfListed(groups);
}

export function TopicsPage() {
  const loaded = useLoaded(watchCluster, [], WATCH_MS);
  const lags = useLoaded(loadLags, [], LAG_MS).data ?? [];
  const watch = loaded.data;
  const topics = watch?.picture.topics ?? [];
  const { rows, pager } = paged(topics.filter(({ name }) => isSearched(name)));
  return (
    <>
      <PageHead title="Topics" status={watch && <Badge>{plural(topics.length, "topic")}</Badge>}>
        <Button
          changesCluster
          look="primary"
          icon="plus"
          label="New topic"
          onClick={() => openDialog(<CreateTopicDialog />)}
        />
      </PageHead>
      <LoadNote of={loaded} />
      {watch && topics.length === 0 && (
        <div class="card">
          <FirstTopic />
        </div>
      )}
      {watch && topics.length > 0 && (
        <>
          <div class="bar">
            <NameSearch label="Find a topic" />
            {pager}
          </div>
          <DataTable
            label="Topics"
            rows={rows}
            columns={[
              ...columnsOf(watch),
              ...(lags === "too many" ? [] : [slowestGroupColumn(lags)]),
            ]}
          />
        </>
      )}
    </>
  );
}

function columnsOf({ picture, before }: ClusterWatch): readonly TableColumn<TopicPicture>[] {
  return [
    {
      title: "Topic",
      look: "name",
      cell: ({ name, partitions }) => (
        <div class="bar">
          <a href={linkTo(["topics", name])}>{name}</a>
          {partitions.some(({ led }) => !led) && <Badge tone="bad">Leader missing</Badge>}
        </div>
      ),
    },
    { title: "Partitions", look: "number extra", cell: ({ partitions }) => partitions.length },
    { title: "Records", look: "number", cell: ({ partitions }) => keptBy(partitions)?.recordCount },
    {
      title: "Size",
      look: "number",
      cell: ({ partitions }) => {
        const kept = keptBy(partitions);
        return kept && formatBytes(kept.sizeBytes);
      },
    },
    {
      title: "Records/s",
      look: "number extra",
      cell: ({ partitions }) =>
        before === picture ? undefined : recordRate(before, partitions, picture.atMs),
    },
  ];
}

function slowestGroupColumn(groups: readonly GroupProgress[]): TableColumn<TopicPicture> {
  const cell = ({ name }: TopicPicture) => {
    const [slowest] = groups
      .filter(({ topics }) => topics.includes(name))
      .map(({ group, partitions }) => ({
        id: group.groupId,
        lag: totalOf(partitions, ({ topic, lag }) => (topic === name ? lag : 0)),
      }))
      .sort((a, b) => b.lag - a.lag);
    return (
      slowest && (
        <div class="bar end">
          <a href={linkTo(["groups", slowest.id])}>{slowest.id}</a>
          <span class="muted">{countText(slowest.lag)} behind</span>
        </div>
      )
    );
  };
  return { title: "Slowest group", look: "number extra", cell };
}
