import { LEVEL } from "@stratalog/metadata";
import type { TopicDescription } from "@stratalog/protocol";
import { useState } from "preact/hooks";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo, navigate } from "../../browser/route.ts";
import { callApi } from "../../data/api.ts";
import { TextField } from "../../components/controls.tsx";
import { DeleteDialog, FormDialog } from "../../components/dialog.tsx";
import { Callout } from "../../components/notes.tsx";

export function CreateTopicDialog() {
  const [name, setName] = useState("");
  const [partitions, setPartitions] = useState("");
  const [replicas, setReplicas] = useState("");
  const submit = async (): Promise<void> => {
    await callApi("createTopic", {
      name,
      partitionCount: Number(partitions),
      replicationFactor: Number(replicas),
    });
    navigate(linkTo(["topics", name]));
  };
  return (
    <FormDialog title="New topic" verb="Create" isReady={name !== ""} submit={submit}>
      <TextField
        label="Name"
        value={name}
        onChange={setName}
        hint="Letters, digits, dots, underscores and hyphens."
      />
      <TextField
        label="Partitions"
        isNumber
        placeholder="Default"
        value={partitions}
        onChange={setPartitions}
        hint="Up to this many members of a group can share the work."
      />
      <TextField
        label="Replicas"
        isNumber
        placeholder="Default"
        value={replicas}
        onChange={setReplicas}
        hint="With three, the topic survives the loss of one broker."
      />
    </FormDialog>
  );
}

export function GrowTopicDialog({ topic: { name, partitions } }: { topic: TopicDescription }) {
  const [count, setCount] = useState(`${partitions.length + 1}`);
  return (
    <FormDialog
      title={`Add partitions to ${name}`}
      verb="Add"
      submit={() => callApi("addPartitions", { name, partitionCount: Number(count) })}
    >
      <TextField
        label="New total"
        isNumber
        value={count}
        onChange={setCount}
        hint={`It has ${partitions.length}, and can never have fewer.`}
      />
      <Callout tone="warn">
        Most keys will go to another partition, so the old and new records of a key are no longer in
        one order.
      </Callout>
    </FormDialog>
  );
}

export function DeleteTopicDialog({ topic }: { topic: TopicDescription }) {
  const { name, topicId } = topic;
  const level = useLoaded(() => callApi("getMetadata", { identityOnly: true }), []).data
    ?.featureLevel;
  // A cluster that has not finished its upgrade deletes for good.
  const undo = (level ?? 0) >= LEVEL.deletedTopics && (
    <p>
      For a day, you can restore it from the list of deleted topics, unless the cluster needs the
      room earlier.
    </p>
  );
  const submit = async (): Promise<void> => {
    await callApi("deleteTopic", { name, topicId });
    navigate(linkTo(["topics"]));
  };
  return (
    <DeleteDialog
      name={name}
      loss="the topic with all of its records and queues"
      undo={undo}
      submit={submit}
    />
  );
}
