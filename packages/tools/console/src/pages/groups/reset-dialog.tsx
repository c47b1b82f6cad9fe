import { CodedError } from "@stratalog/base";
import type { ResetRule } from "@stratalog/client/internal";
import { useMemo, useState } from "preact/hooks";
import { readMoment, utcText } from "../../browser/calendar.ts";
import { useLoaded } from "../../browser/loading.ts";
import { partitionLabel } from "../../core/cluster-overview.ts";
import { plural, totalOf } from "../../core/count-text.ts";
import { TIME_EXAMPLES } from "../../core/time-text.ts";
import { callApi } from "../../data/api.ts";
import {
  expectedOffsetsOf,
  type GroupProgress,
  membersInTheWay,
  type PlannedOffset,
  planGroupReset,
} from "../../data/groups.ts";
import { may, rightText } from "../../data/session.ts";
import { Segments, Select, TextField } from "../../components/controls.tsx";
import { DataTable, type TableColumn } from "../../components/data-table.tsx";
import { DIALOG_POLL_MS, FormDialog } from "../../components/dialog.tsx";
import { Callout, LoadNote, showToast } from "../../components/notes.tsx";
import { useGroupSubject } from "./group-details.tsx";

const KINDS = ["Start", "End", "Time", "Offset", "Shift"] as const;
type Kind = (typeof KINDS)[number];

const HINTS: Partial<Record<Kind, string>> = {
  Time: `As ${TIME_EXAMPLES}.`,
  Offset: "The same offset in every partition.",
  Shift: "Moves each committed offset forward (10) or back (-10).",
};

const MISTAKES: Partial<Record<Kind, string>> = {
  Time: "This is not a valid date or time.",
  Offset: "An offset is an integer from 0.",
  Shift: "A shift is an integer.",
};

const HIDDEN_TOPICS_NOTE =
  "This group reads topics that you have no permission to see. Their offsets stay as they are.";

const COLUMNS: readonly TableColumn<PlannedOffset>[] = [
  { title: "Partition", cell: partitionLabel },
  { title: "From", variant: "number", cell: ({ from }) => from?.toString() },
  { title: "To", variant: "number", cell: ({ offset }) => <b>{offset}</b> },
  { title: "Lag after", variant: "number", cell: ({ lag }) => lag },
];

function ruleOf(kind: Kind, text: string): ResetRule | undefined {
  if (kind === "Start") return "earliest";
  if (kind === "End") return "latest";
  if (kind === "Offset") return /^\d{1,15}$/.test(text) ? { offset: Number(text) } : undefined;
  if (kind === "Shift") return /^[+-]?\d{1,15}$/.test(text) ? { shift: Number(text) } : undefined;
  const timestampMs = readMoment(text);
  return timestampMs === undefined ? undefined : { timestampMs };
}

function hintOf(kind: Kind, rule: ResetRule | undefined): string | undefined {
  const isTime = typeof rule === "object" && "timestampMs" in rule;
  return isTime ? `That is ${utcText(rule.timestampMs)}.` : HINTS[kind];
}

function missingPermission(plan: readonly PlannedOffset[]): CodedError | undefined {
  const denied = plan.find(({ topic }) => !may("fetch", topic));
  return (
    denied &&
    new CodedError("ACCESS_DENIED", `this reset needs ${rightText("fetch", denied.topic)}`)
  );
}

/** Shows a plan, and stores exactly that plan if the group still has the offsets that it shows. */
export function ResetDialog({ progress }: { progress: GroupProgress }) {
  const subject = useGroupSubject(progress);
  const { group, topics, partitions } = subject.state;
  const { groupId } = group;
  const [kind, setKind] = useState<Kind>("Start");
  const [text, setText] = useState("");
  const [scope, setScope] = useState("");
  // A relative time such as -15m must not move at each poll.
  const rule = useMemo(() => ruleOf(kind, text.trim()), [kind, text]);
  const chosen = partitions.filter((each) =>
    ["", each.topic, partitionLabel(each)].includes(scope),
  );
  const loaded = useLoaded(
    async () => (rule === undefined ? [] : planGroupReset(chosen, rule)),
    [
      rule,
      JSON.stringify(chosen.map((each) => [partitionLabel(each), each.committed, each.leaderId])),
    ],
    DIALOG_POLL_MS,
  );
  const plan = (subject.error ?? loaded.error) ? [] : (loaded.data ?? []);
  const scopes = [...topics, ...partitions.map(partitionLabel)].map(
    (name) => [name, name] as const,
  );
  const submit = async (): Promise<void> => {
    // A chosen partition may have no offset. Its topic's others show whether the group still exists.
    const planned = new Set(plan.map(({ topic }) => topic));
    const seen = partitions.filter(({ topic }) => planned.has(topic));
    await callApi("commitOffsets", {
      groupId,
      offsets: plan,
      expectedOffsets: expectedOffsetsOf(seen),
    });
    showToast(`Stored ${plural(plan.length, "offset")}`);
  };
  return (
    <FormDialog
      title={`Reset the offsets of ${groupId}`}
      verb="Store these offsets"
      subject={subject}
      obstacle={membersInTheWay(group) ?? missingPermission(plan)}
      isReady={plan.length > 0}
      submit={submit}
    >
      {group.hasHiddenTopics && <Callout tone="warn">{HIDDEN_TOPICS_NOTE}</Callout>}
      <div class="bar apart">
        <Select
          label="Partitions"
          value={scope}
          onChange={setScope}
          options={[["", "All"], ...scopes]}
        />
        <Segments label="Reset to" choices={KINDS} value={kind} onChange={setKind} />
      </div>
      {HINTS[kind] && (
        <TextField label={kind} hint={hintOf(kind, rule)} value={text} onChange={setText} />
      )}
      {rule === undefined && text.trim() !== "" && <Callout tone="warn">{MISTAKES[kind]}</Callout>}
      <LoadNote of={loaded} />
      {plan.length > 0 && <PlanView plan={plan} />}
    </FormDialog>
  );
}

function PlanView({ plan }: { plan: readonly PlannedOffset[] }) {
  const moved = (sign: number): string =>
    plural(
      totalOf(plan, ({ offset, from = offset }) => Math.max(0, sign * (offset - from))),
      "record",
    );
  const unknown = plan.filter(({ from, offset, lag }) => from === undefined && offset + lag > 0);
  return (
    <>
      <DataTable label="Plan" columns={COLUMNS} rows={plan} />
      <p>
        The group will read <b>{moved(-1)}</b> again and skip <b>{moved(1)}</b>.
        {unknown.length > 0 &&
          ` That leaves out ${plural(unknown.length, "partition")} in which it has no offset.`}
      </p>
    </>
  );
}
