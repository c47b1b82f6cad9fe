import { CodedError } from "@stratalog/base";
import { isProtected } from "@stratalog/metadata";
import type { TopicDescription } from "@stratalog/protocol";
import { useState } from "preact/hooks";
import { linkTo, navigate } from "../../browser/route.ts";
import { settingsByName } from "../../core/topic-settings.ts";
import { callApi } from "../../data/api.ts";
import { TextField } from "../../components/controls.tsx";
import { DeleteDialog, FormDialog } from "../../components/dialog.tsx";
import { Callout } from "../../components/notes.tsx";
import { useTopicSubject } from "./topic-subject.ts";

/** In the contract 0 asks for the default, which only an empty field means. */
function countOrDefault(text: string, thing: string): number {
  if (text === "" || Number(text) > 0) return Number(text);
  const message = `a topic needs at least one ${thing}. Leave the field empty for the default`;
  throw new CodedError("INVALID_REQUEST", message);
}

export function CreateTopicDialog() {
  const [name, setName] = useState("");
  const [partitions, setPartitions] = useState("");
  const [replicas, setReplicas] = useState("");
  const submit = async (): Promise<void> => {
    await callApi("createTopic", {
      name,
      partitionCount: countOrDefault(partitions, "partition"),
      replicationFactor: countOrDefault(replicas, "replica"),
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

export function GrowTopicDialog({ topic }: { topic: TopicDescription }) {
  const subject = useTopicSubject(topic);
  const { name, topicId, partitions } = subject.state;
  const [count, setCount] = useState(`${partitions.length + 1}`);
  return (
    <FormDialog
      title={`Add partitions to ${name}`}
      subject={subject}
      verb="Add"
      submit={() => callApi("addPartitions", { name, topicId, partitionCount: Number(count) })}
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
  const subject = useTopicSubject(topic);
  const { name, topicId } = topic;
  const undo = (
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
      subject={subject}
      obstacle={protectionOf(subject.state)}
      loss="the topic with all of its records and queues"
      undo={undo}
      submit={submit}
    />
  );
}

function protectionOf(topic: TopicDescription): CodedError | undefined {
  if (!isProtected(settingsByName(topic))) return undefined;
  const message = "the topic cannot be deleted while deletion.protection is true";
  return new CodedError("STATE_CHANGED", message);
}
