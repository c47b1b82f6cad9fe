import {
  checkZeroRetention,
  CodedError,
  type Measure,
  measureOf,
  settingInWords,
  settingRisks,
  unitAdvice,
  withoutUnit,
} from "@stratalog/base";
import { checkTopicSetting, isProtected, topicLosses } from "@stratalog/metadata";
import type { ConfigEntry, TopicDescription } from "@stratalog/protocol";
import { useState } from "preact/hooks";
import { settingsByName, withFeatureSettings } from "../../core/topic-settings.ts";
import { callApi } from "../../data/api.ts";
import { clusterName } from "../../components/cluster-name.ts";
import { TextField } from "../../components/controls.tsx";
import { FormDialog } from "../../components/dialog.tsx";
import { Callout } from "../../components/notes.tsx";
import { useTopicSubject } from "./topic-subject.ts";

const UNIT_HINTS: Readonly<Record<Measure, string>> = {
  duration: "In milliseconds, or with a unit as in 12h or 30d.",
  size: "In bytes, or with a unit as in 500MiB or 10GiB.",
  rate: "In bytes per second, or with a unit as in 10MB/s.",
};

const EXPLANATIONS: Readonly<Record<string, string>> = {
  "deletion.protection":
    "With true, the brokers refuse to delete the topic or its records, and refuse settings that " +
    "would lose records. The current retention and compaction go on.",
  "index.keys":
    "With true, the brokers index the topic's records by key. The topic then inherits no " +
    "retention, and refuses transactions, more partitions, and records outside their key's partition.",
  "erasure.ms":
    "The time within which an erased entity's events leave all disks and the archive. Erasure " +
    "needs a key index, and neither can be turned off afterwards.",
  "remote.storage.enable":
    "Turning tiered storage off permanently deletes the archived records, including their local " +
    "copies. A compacted or indexed topic, or one with the default backup, loses only its backup.",
  "segment.compression.delay.ms":
    "How long a closed segment stays plain before the brokers compress it. With -1 they compress " +
    "nothing further, and what is compressed stays so.",
};

/** Changes one setting. If that loses records, the topic's name must be typed first. */
export function TopicSettingDialog(props: { topic: TopicDescription; entry: ConfigEntry }) {
  const { name } = props.entry;
  const subject = useTopicSubject(props.topic, ownSettingsOf);
  const topic = subject.state;
  const expectedConfig = ownSettingsOf(topic);
  const [text, setText] = useState(props.entry.value);
  // A confirmation counts only for the change that was shown while it was typed.
  const shownChange = JSON.stringify([text, expectedConfig]);
  const [typed, setTyped] = useState({ shownChange, confirmation: "" });
  const confirmation = typed.shownChange === shownChange ? typed.confirmation : "";
  const measure = measureOf(name);
  const value = withoutUnit(name, text.trim());
  const problem =
    value === "" ? undefined : (checkTopicSetting(name, value) ?? checkZeroRetention(name, value));
  const losses = problem === undefined ? lossesOf(topic, name, value) : [];
  const losesData = losses.length > 0;
  const settings = settingsByName(topic);
  const isRefused = losesData && isProtected(settings);
  const submit = async (): Promise<void> => {
    if (problem !== undefined)
      throw new CodedError("INVALID_CONFIG", problem + unitAdvice(measure, value));
    const change = value === "" ? { reset: [name] } : { set: [{ name, value }] };
    await callApi("alterTopicConfig", {
      name: topic.name,
      topicId: topic.topicId,
      expectedConfig,
      ...change,
    });
  };
  return (
    <FormDialog
      title={`Change a setting of ${topic.name}`}
      subject={subject}
      verb="Save"
      isDangerous={losesData}
      isReady={!losesData || (!isRefused && confirmation === topic.name)}
      submit={submit}
    >
      <TextField
        label={name}
        value={text}
        onChange={setText}
        hint={`${measure ? UNIT_HINTS[measure] : ""} Leave it empty for the default.`}
      />
      <SettingNotes topic={topic} opened={props.entry} value={value} />
      {losesData && (
        <Callout tone="bad">
          Changing {name} from <b>{inWords(name, settings[name])}</b> to{" "}
          <b>{inWords(name, value)}</b> can lose data of <b>{topic.name}</b> on{" "}
          <b>{clusterName()}</b>: {losses.join("; ")}.
        </Callout>
      )}
      {isRefused && (
        <p>
          The topic is protected, so the brokers refuse this change. To make it, first set{" "}
          <code>deletion.protection</code> to false.
        </p>
      )}
      {losesData && !isRefused && (
        <TextField
          label="Type the topic's name to confirm"
          value={confirmation}
          onChange={(given) => setTyped({ shownChange, confirmation: given })}
        />
      )}
    </FormDialog>
  );
}

function SettingNotes(props: { topic: TopicDescription; opened: ConfigEntry; value: string }) {
  const { topic, opened, value } = props;
  const { name } = opened;
  const now = withFeatureSettings(topic.config).find((each) => each.name === name)?.value;
  return (
    <>
      {now !== opened.value && (
        <Callout tone="warn">
          This setting was changed in the meantime. It is now <b>{inWords(name, now)}</b>.
        </Callout>
      )}
      {name in EXPLANATIONS && <Callout tone="plain">{EXPLANATIONS[name]}</Callout>}
      {settingRisks(topic.config, [{ name, value }]).map((risk) => (
        <Callout key={risk} tone="warn">
          The topic will have {risk}.
        </Callout>
      ))}
    </>
  );
}

function inWords(name: string, value = ""): string {
  return settingInWords(name, value) || "the default";
}

/** What a change loses depends on the other settings too, so the broker is to expect them all. */
function ownSettingsOf({ config }: TopicDescription) {
  return withFeatureSettings(config).map(({ name, value, source }) => ({
    name,
    value: source === "CONFIG_SOURCE_TOPIC" ? value : "",
  }));
}

/** An empty value resets a setting, which changes nothing unless the topic has set it. */
function lossesOf(topic: TopicDescription, name: string, value: string): readonly string[] {
  const isOwn = topic.config.find((each) => each.name === name)?.source === "CONFIG_SOURCE_TOPIC";
  if (value === "" && !isOwn) return [];
  return topicLosses(settingsByName(topic), new Map([[name, value || null]])).map(
    ({ loss }) => loss,
  );
}
