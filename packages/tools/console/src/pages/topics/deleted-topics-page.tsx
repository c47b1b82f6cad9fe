import { CodedError, formatBytes } from "@stratalog/base";
import type { DeletedTopic } from "@stratalog/protocol";
import { useState } from "preact/hooks";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo, navigate } from "../../browser/route.ts";
import { plural } from "../../core/count-text.ts";
import { callApi } from "../../data/api.ts";
import { listAllDeletedTopics } from "../../data/cluster.ts";
import { Button, isSearched, NameSearch, TextField } from "../../components/controls.tsx";
import { DataTable, paged, type TableColumn } from "../../components/data-table.tsx";
import { FormDialog, openDialog, useSubject } from "../../components/dialog.tsx";
import { PageHead } from "../../components/layout.tsx";
import { Badge, EmptyState, LoadNote, showToast } from "../../components/notes.tsx";
import { Moment } from "../../components/texts.tsx";

const LIST_MS = 5_000;

const COLUMNS: readonly TableColumn<DeletedTopic>[] = [
  { title: "Topic", variant: "name", isWide: true, cell: ({ name }) => name },
  { title: "Partitions", variant: "number extra", cell: ({ partitionCount }) => partitionCount },
  {
    title: "Size",
    variant: "number",
    cell: ({ sizeBytes }) => (sizeBytes === undefined ? undefined : formatBytes(sizeBytes)),
  },
  { title: "Deleted", cell: ({ deletedAtMs }) => <Moment timeMs={deletedAtMs} /> },
  {
    title: "Restorable until",
    cell: ({ restorableUntilMs }) => <Moment timeMs={restorableUntilMs} />,
  },
  {
    title: "Action",
    variant: "number",
    cell: (topic) => (
      <Button
        changesCluster
        label="Restore"
        needs={[["deleteTopic", topic.name]]}
        onClick={() => openDialog(<RestoreTopicDialog topic={topic} />)}
      />
    ),
  },
];

/** Leads to the deleted topics, if there are any. */
export function DeletedTopicsLink() {
  const count = useLoaded(listAllDeletedTopics, [], LIST_MS).data?.length ?? 0;
  if (count === 0) return null;
  return <a href={linkTo(["topics"], { show: "deleted" })}>{plural(count, "deleted topic")}</a>;
}

export function DeletedTopicsPage() {
  const loaded = useLoaded(listAllDeletedTopics, [], LIST_MS);
  const topics = loaded.data;
  const found = (topics ?? []).filter(({ name }) => isSearched(name));
  // The latest deletion is the one that is most likely to be undone.
  const { rows, pager } = paged(found.toSorted((a, b) => b.deletedAtMs - a.deletedAtMs));
  return (
    <>
      <PageHead
        title="Deleted topics"
        parent={{ label: "Topics", link: linkTo(["topics"]) }}
        status={topics && <Badge>{plural(topics.length, "topic")}</Badge>}
      />
      <LoadNote of={loaded} />
      {topics && topics.length === 0 && (
        <div class="card">
          <EmptyState title="No deleted topic can be restored" />
        </div>
      )}
      {topics && topics.length > 0 && (
        <>
          <div class="bar">
            <NameSearch label="Find a topic" />
            {pager}
          </div>
          <DataTable label="Deleted topics" rows={rows} columns={COLUMNS} />
          <p class="muted">A deleted topic goes earlier if the cluster needs the room.</p>
        </>
      )}
    </>
  );
}

function RestoreTopicDialog({ topic }: { topic: DeletedTopic }) {
  const { name, topicId } = topic;
  const subject = useSubject(topic, async () => {
    const found = (await listAllDeletedTopics()).find((each) => each.topicId === topicId);
    if (found !== undefined) return found;
    throw new CodedError("STATE_CHANGED", "this topic has been restored or purged in the meantime");
  });
  const [newName, setNewName] = useState(name);
  const submit = async (): Promise<void> => {
    const { renamedQueues } = await callApi("undeleteTopic", { name, topicId, newName });
    navigate(linkTo(["topics", newName]));
    const renamings = renamedQueues.map(({ from, to }) => ` Its queue ${from} is now ${to}.`);
    showToast(`Restored ${newName}.${renamings.join("")}`);
  };
  return (
    <FormDialog
      title={`Restore ${name}`}
      subject={subject}
      verb="Restore"
      isReady={newName !== ""}
      submit={submit}
    >
      <p>The topic comes back with its records and groups, and its queues and schedules go on.</p>
      <TextField
        label="Name"
        value={newName}
        onChange={setNewName}
        hint="Choose another name if a new topic has taken this one."
      />
    </FormDialog>
  );
}
