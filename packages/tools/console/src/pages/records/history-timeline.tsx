import { encodeUtf8 } from "@stratalog/base";
import { isErasureRecord } from "@stratalog/record-batch";
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { parameter, setParameters } from "../../browser/route.ts";
import { useShortcuts } from "../../browser/shortcuts.ts";
import { contentText } from "../../core/byte-content.ts";
import { hexText } from "../../core/byte-text.ts";
import { countText } from "../../core/count-text.ts";
import { foldStates, type HistoryValue, historyValue } from "../../core/key-history.ts";
import { type PlacedRecord, parsePlace, placeText, valueSchemaId } from "../../core/record-row.ts";
import { stateSnippet } from "../../core/snippets.ts";
import { CodeButton } from "../../components/code-sample.tsx";
import { Pager } from "../../components/data-table.tsx";
import { Badge } from "../../components/notes.tsx";
import { Moment, RecordLink } from "../../components/texts.tsx";
import { ValueView } from "../../components/value-view.tsx";
import { ErasureNote, useHasErasure } from "./erasure-note.tsx";
import { HistoryChanges } from "./history-changes.tsx";
import { SchemaProblem } from "./record-panel.tsx";

const PAGE_STEPS = 50;

function comparedText({ value, decoded }: PlacedRecord): string | null {
  return value && (decoded?.value?.json ?? contentText(value) ?? hexText(value, " "));
}

interface TimelineProps {
  topic: string;
  records: readonly PlacedRecord[];
  isMerged: boolean;
  /** Whether the key has no other record. */
  isComplete: boolean;
}

/** The chosen record, and the page of the history that has it. */
interface Position {
  values: readonly HistoryValue[];
  index: number;
  /** The index of the page's first record. */
  first: number;
  /** The state before the page, and the one after each of its records. */
  states: readonly (string | null)[];
  hasErasure: boolean;
  moveTo: (index: number) => void;
}

/** The records of a key, oldest first, beside the state after the chosen one. */
export function HistoryTimeline(props: TimelineProps) {
  const { topic, records, isMerged } = props;
  const hasErasure = useHasErasure(topic);
  const values = useMemo(
    () => records.map((record) => historyValue(comparedText(record), isMerged)),
    [records, isMerged],
  );
  const place = parsePlace(parameter("record"));
  const named = records.findIndex(
    ({ partition, offset }) => offset === place?.offset && partition === place.partition,
  );
  const index = named < 0 ? records.length - 1 : named;
  const first = index - (index % PAGE_STEPS);
  const states = useMemo(
    () => [...(first === 0 ? [null] : []), ...foldStates(values, first - 1, first + PAGE_STEPS)],
    [values, first],
  );
  const moveTo = (to: number): void =>
    records[to] && setParameters({ record: placeText(records[to]) });
  useShortcuts({ j: () => moveTo(index + 1), k: () => moveTo(index - 1) });
  const chosen = records[index];
  if (chosen === undefined) return null;
  const position = { values, index, first, states, hasErasure, moveTo };
  return (
    <>
      {place !== undefined && named < 0 && (
        <p role="note">The record of this link is not among these, so the newest is shown.</p>
      )}
      <div class="history">
        <State {...props} {...position} chosen={chosen} />
        <Steps {...position} records={records} />
      </div>
    </>
  );
}

function State(props: TimelineProps & Position & { chosen: PlacedRecord }) {
  const { topic, records, isMerged, isComplete, values, index, chosen } = props;
  const state = props.states[index - props.first + 1] ?? null;
  const isOwn = state === values[index]?.text;
  const bytes = useMemo(() => (isOwn ? chosen.value : encodeUtf8(state ?? "")), [chosen, state]);
  const mayLackFields = !isComplete && values.slice(0, index + 1).every(({ members }) => members);
  const total = countText(records.length);
  return (
    <section class="card padded stack" aria-label="State of the key">
      <div class="bar apart">
        <h2>
          State after record {countText(index + 1)} of {isComplete ? total : `the ${total} read`}
        </h2>
        <CodeButton
          title="Compute this state in a program"
          snippet={stateSnippet(topic, chosen, isMerged)}
        />
      </div>
      <input
        type="range"
        aria-label="Move in time"
        min={1}
        max={records.length}
        value={index + 1}
        onInput={(event) => props.moveTo(event.currentTarget.valueAsNumber - 1)}
      />
      {mayLackFields && (
        <p role="note">This state may lack the fields of records that have not been read.</p>
      )}
      <SchemaProblem part="value" record={chosen} />
      {props.hasErasure && isErasureRecord(chosen) ? (
        <ErasureNote />
      ) : (
        <ValueView
          bytes={bytes}
          json={isOwn ? chosen.decoded?.value?.json : undefined}
          fileName={`${topic}-state.bin`}
        />
      )}
      <RecordLink topic={topic} place={chosen} />
    </section>
  );
}

function Steps(props: Position & Pick<TimelineProps, "records">) {
  const { records, values, index, first, states, hasErasure, moveTo } = props;
  const list = useRef<HTMLOListElement>(null);
  useLayoutEffect(() => showCurrentStep(list.current), [records, index]);
  return (
    <div class="stack">
      <ol ref={list} class="card timeline" aria-label="History">
        {records.slice(first, first + PAGE_STEPS).map((record, at) => (
          <li key={placeText(record)} aria-current={first + at === index}>
            <div class="bar">
              <button type="button" onClick={() => moveTo(first + at)}>
                <Moment timeMs={record.timestampMs} />
              </button>
              <Badges record={record} hasErasure={hasErasure} />
            </div>
            <HistoryChanges
              before={states[at] ?? null}
              after={states[at + 1] ?? null}
              own={values[first + at]?.text ?? null}
            />
          </li>
        ))}
      </ol>
      <Pager
        noun="Page"
        index={first / PAGE_STEPS}
        count={Math.ceil(records.length / PAGE_STEPS)}
        onChange={(page) => moveTo(page * PAGE_STEPS)}
      />
    </div>
  );
}

/** Scrolls only the list, because scrolling the page would move the state out of view. */
function showCurrentStep(list: HTMLElement | null): void {
  const step = list?.querySelector<HTMLElement>('[aria-current="true"]');
  if (!list || !step) return;
  const lowest = step.offsetTop + step.offsetHeight - list.clientHeight;
  list.scrollTop = Math.min(step.offsetTop, Math.max(list.scrollTop, lowest));
}

function Badges({ record, hasErasure }: { record: PlacedRecord; hasErasure: boolean }) {
  if (record.value === null)
    return <Badge tone="bad">{hasErasure && isErasureRecord(record) ? "Erased" : "Deleted"}</Badge>;
  const schemaId = valueSchemaId(record);
  return schemaId === undefined ? null : <Badge>Schema {schemaId}</Badge>;
}
