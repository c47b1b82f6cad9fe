import { measureOf, settingInWords } from "@stratalog/base";
import { isProtected } from "@stratalog/metadata";
import type { TopicDescription } from "@stratalog/protocol";
import { useState } from "preact/hooks";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo } from "../../browser/route.ts";
import { plural } from "../../core/count-text.ts";
import { settingsByName, withFeatureSettings } from "../../core/topic-settings.ts";
import { loadTopic } from "../../data/cluster.ts";
import { hasReadyIndex } from "../../data/key-index.ts";
import { lookUpOffsets, placesOf } from "../../data/offsets.ts";
import { listVisibleQueues } from "../../data/queues.ts";
import { may } from "../../data/session.ts";
import { Button } from "../../components/controls.tsx";
import { DataTable, paged } from "../../components/data-table.tsx";
import { openDialog } from "../../components/dialog.tsx";
import { PageHead } from "../../components/layout.tsx";
import { Badge, LoadNote } from "../../components/notes.tsx";
import { IfAllowed } from "../../components/rights.tsx";
import { QUEUE_LIST_MS, QueueLink } from "../queues/queue-details.tsx";
import { HistoryTab } from "../records/history-tab.tsx";
import { RecordsTab } from "../records/records-tab.tsx";
import { SendDialog } from "../records/send-dialog.tsx";
import { HeldReaders } from "../transactions/held-readers.tsx";
import { ArchiveTab, hasArchive } from "./archive-tab.tsx";
import { CompactionTab } from "./compaction-tab.tsx";
import { EntitiesTab } from "./entities-tab.tsx";
import { KeyIndexBadge, KeyIndexFailure } from "./key-index-state.tsx";
import { ProtectedBadge } from "./protected-badge.tsx";
import { TopicSettingDialog } from "./setting-dialog.tsx";
import { DeleteTopicDialog, GrowTopicDialog } from "./topic-dialogs.tsx";

const POLL_MS = 3_000;
const TABS = {
  "": "Records",
  entities: "Entities",
  history: "Key history",
  partitions: "Partitions",
  compaction: "Compaction",
  archive: "Archive",
  settings: "Settings",
};

function tabsOf(topic: TopicDescription | undefined): readonly [path: string, label: string][] {
  const policy = topic?.config.find(({ name }) => name === "cleanup.policy")?.value ?? "";
  const isShown: Record<string, boolean> = {
    entities: topic !== undefined && hasReadyIndex(topic) && !policy.includes("compact"),
    compaction: policy.includes("compact"),
    archive: hasArchive(topic),
  };
  return Object.entries(TABS).filter(([path]) => isShown[path] ?? true);
}

export function TopicPage({ name, tab }: { name: string; tab: string }) {
  const loaded = useLoaded(() => loadTopic(name), [name], POLL_MS);
  const topic = loaded.error?.code === "UNKNOWN_TOPIC_OR_PARTITION" ? undefined : loaded.data;
  const queues = useLoaded(() => listVisibleQueues(name), [name], QUEUE_LIST_MS).data ?? [];
  const [sentCount, setSentCount] = useState(0);
  const onSent = (): void => setSentCount((count) => count + 1);
  return (
    <>
      <PageHead
        title={name}
        parent={{ label: "Topics", link: linkTo(["topics"]) }}
        status={
          topic && (
            <>
              <span class="muted extra">
                {plural(topic.partitions.length, "partition")} ·{" "}
                {plural(topic.replicationFactor, "replica")}
              </span>
              <ProtectedBadge topic={topic} />
              <KeyIndexBadge topic={topic} />
              {queues.length > 0 && (
                <p class="bar">
                  <span class="muted">{queues.length === 1 ? "Queue" : "Queues"}:</span>
                  {queues.map((queue) => (
                    <QueueLink key={queue.queueId} queue={queue} />
                  ))}
                </p>
              )}
            </>
          )
        }
      >
        {topic && (
          <Button
            changesCluster
            variant="primary"
            icon="plus"
            label="Send a record"
            needs={[["produce", name]]}
            onClick={() => openDialog(<SendDialog topic={name} onSent={onSent} />)}
          />
        )}
      </PageHead>
      <nav class="tabs" aria-label="Topic">
        {tabsOf(topic).map(([path, label]) => (
          <a key={path} href={linkTo(["topics", name, path])} aria-current={path === tab && "page"}>
            {label}
          </a>
        ))}
      </nav>
      <LoadNote of={loaded} />
      <HeldReaders topics={[name]} effect="Later records can be read after the transaction ends." />
      {topic && ["", "entities", "history"].includes(tab) && (
        <IfAllowed to={["fetch", name]}>
          {tab === "" && <RecordsTab topic={topic} revision={sentCount} onStale={onSent} />}
          {tab === "entities" && <EntitiesTab key={sentCount} topic={name} />}
          {tab === "history" && (
            <HistoryTab key={sentCount} topic={name} isIndexed={hasReadyIndex(topic)} />
          )}
        </IfAllowed>
      )}
      {topic && tab === "partitions" && <PartitionsTab topic={topic} />}
      {topic && tab === "compaction" && <CompactionTab topic={name} />}
      {topic && tab === "archive" && <ArchiveTab topic={name} />}
      {topic && tab === "settings" && <SettingsTab topic={topic} />}
    </>
  );
}

function PartitionsTab({ topic }: { topic: TopicDescription }) {
  const { name } = topic;
  const load = async () => {
    const places = await placesOf([name]);
    return Promise.all([lookUpOffsets(places, "earliest"), lookUpOffsets(places, "latest")]);
  };
  const [startOf, endOf] = useLoaded(load, [name], POLL_MS).data ?? [];
  const linkOf = (partition: number): string =>
    may("describeCluster")
      ? linkTo([], { partition: `${name}/${partition}` })
      : linkTo(["topics", name], { partition });
  const { rows, pager } = paged(topic.partitions.map((each) => ({ ...each, topic: name })));
  return (
    <>
      <DataTable
        label="Partitions"
        rows={rows}
        columns={[
          {
            title: "Partition",
            variant: "name",
            cell: ({ partition }) => <a href={linkOf(partition)}>Partition {partition}</a>,
          },
          {
            title: "Leader",
            cell: ({ leaderId }) =>
              leaderId === undefined ? <Badge tone="bad">No leader</Badge> : `Broker ${leaderId}`,
          },
          {
            title: "Replicas on",
            variant: "extra",
            cell: ({ replicaIds, move }) =>
              move
                ? `${move.beforeIds.join(", ")} → ${move.afterIds.join(", ")}`
                : replicaIds.join(", "),
          },
          {
            title: "Raft term",
            variant: "number extra",
            cell: ({ leaderEpoch }) => leaderEpoch || undefined,
          },
          {
            title: "First offset",
            variant: "number extra",
            cell: (place) => startOf?.(place)?.toString(),
          },
          { title: "Next offset", variant: "number", cell: (place) => endOf?.(place)?.toString() },
        ]}
      />
      <div class="bar apart">
        <Button
          changesCluster
          icon="plus"
          label="Add partitions"
          needs={[["alterTopic", name]]}
          onClick={() => openDialog(<GrowTopicDialog topic={topic} />)}
        />
        {pager}
      </div>
    </>
  );
}

function SettingsTab({ topic }: { topic: TopicDescription }) {
  const hasProtection = isProtected(settingsByName(topic));
  return (
    <>
      <KeyIndexFailure topic={topic} />
      <DataTable
        label="Settings"
        rows={withFeatureSettings(topic.config)}
        columns={[
          { title: "Setting", cell: ({ name }) => <code>{name}</code> },
          {
            title: "Source",
            variant: "extra",
            cell: ({ source }) =>
              source === "CONFIG_SOURCE_TOPIC" ? (
                <Badge tone="good">This topic</Badge>
              ) : (
                <span class="muted">Default</span>
              ),
          },
          {
            title: "Value",
            cell: (entry) => (
              <div class="bar apart">
                <div class="lines">
                  <code>{entry.value}</code>
                  {measureOf(entry.name) && Number(entry.value) > 0 && (
                    <small>{settingInWords(entry.name, entry.value)}</small>
                  )}
                  {entry.name === "segment.compression.delay.ms" && topic.uncompressedReason && (
                    <small>Segments are not compressed, because {topic.uncompressedReason}.</small>
                  )}
                </div>
                <Button
                  changesCluster
                  variant="quiet"
                  label="Change"
                  needs={[["alterTopic", topic.name]]}
                  onClick={() => openDialog(<TopicSettingDialog topic={topic} entry={entry} />)}
                />
              </div>
            ),
          },
        ]}
      />
      <div class="bar">
        <Button
          changesCluster
          variant="danger"
          label="Delete topic"
          isDisabled={hasProtection}
          needs={[["deleteTopic", topic.name]]}
          onClick={() => openDialog(<DeleteTopicDialog topic={topic} />)}
        />
        {hasProtection && (
          <p class="muted">
            The topic cannot be deleted while <code>deletion.protection</code> is true.
          </p>
        )}
      </div>
    </>
  );
}
