import { encodeUtf8 } from "@stratalog/base";
import { useMemo, useState } from "preact/hooks";
import { useLoaded } from "../../browser/loading.ts";
import { parameter, setParameters } from "../../browser/route.ts";
import { useShortcuts } from "../../browser/shortcuts.ts";
import { inWorker } from "../../browser/worker-client.ts";
import { contentText } from "../../core/byte-content.ts";
import { previewOf } from "../../core/byte-text.ts";
import { plural } from "../../core/count-text.ts";
import { type FieldChange, fieldChanges, foldStates } from "../../core/key-history.ts";
import { type PlacedRecord, placeText, valueSchemaId } from "../../core/record-row.ts";
import { stateSnippet } from "../../core/snippets.ts";
import { keyOfHex, NOTHING_READ, readKeyOn } from "../../data/key-index.ts";
import { useRecordFeed } from "../../data/record-feed.ts";
import { CodeButton } from "../../components/code-sample.tsx";
import { Button, SearchBox, Segments } from "../../components/controls.tsx";
import { Pager } from "../../components/data-table.tsx";
import { Badge, EmptyState, LoadNote } from "../../components/notes.tsx";
import { ClientText, Moment, RecordLink } from "../../components/texts.tsx";
import { ValueView } from "../../components/value-view.tsx";
import type { RecordQuery } from "../../worker/record-scan.ts";
import { FeedProblems, FeedStatus } from "./feed-status.tsx";
import { useTyped } from "./query-controls.tsx";
import { SchemaProblem } from "./record-panel.tsx";

const FIRST_RECORDS = 1_000;
const PAGE_STEPS = 50;
const CHANGES_SHOWN = 8;
/** A larger value is neither merged nor compared by field. */
const COMPARED_BYTES_MAX = 64 * 1024;

function historyQuery(topic: string): RecordQuery | undefined {
  const field = (["key", "keyhex"] as const).find((name) => parameter(name) !== "");
  return (
    field && {
      topic,
      from: "earliest",
      terms: [{ field, path: "", operator: "=", operand: parameter(field) }],
    }
  );
}

/** All records of one key. Without an index every partition is read: a key may be in any. */
export function HistoryTab({ topic, isIndexed }: { topic: string; isIndexed: boolean }) {
  const Source = isIndexed ? KeyRead : KeySearch;
  const query = useMemo(() => historyQuery(topic), [useTyped("key", "keyhex")]);
  const isMerged = parameter("fold") !== "last";
  return (
    <>
      <div class="bar">
        <SearchBox
          label="Key"
          placeholder={parameter("keyhex") || "A key, exactly as it was sent"}
          value={parameter("key")}
          onChange={(key) => setParameters({ key, keyhex: undefined, record: undefined })}
        />
        <Segments
          label="State"
          choices={["Merge fields", "Last value"]}
          value={isMerged ? "Merge fields" : "Last value"}
          onChange={(choice) =>
            setParameters({ fold: choice === "Last value" ? "last" : undefined })
          }
        />
      </div>
      {query ? (
        <Source key={JSON.stringify(query)} query={query} isMerged={isMerged} />
      ) : (
        <div class="card">
          <EmptyState title="Follow one key through time">
            <p>Type a key to see what each of its records changed, and its state at any moment.</p>
          </EmptyState>
        </div>
      )}
    </>
  );
}

function KeyRead({ query: { topic, terms }, isMerged }: { query: RecordQuery; isMerged: boolean }) {
  const [before, setBefore] = useState(NOTHING_READ);
  const load = async () => {
    const { field, operand = "" } = terms[0] ?? {};
    const key = field === "keyhex" ? keyOfHex(operand) : encodeUtf8(operand);
    return await readKeyOn(topic, key, before);
  };
  const loaded = useLoaded(load, [before]);
  const { data } = loaded;
  const { records, revision } = data ?? before;
  return (
    <>
      {records.length > 0 && (
        <div class="bar">
          <span class="muted grow">
            {plural(records.length, "record")} from the key index · revision {revision ?? "none"}
          </span>
          {data?.nextOffset !== undefined && (
            <Button label="Read later records" onClick={() => setBefore(data)} />
          )}
        </div>
      )}
      <LoadNote of={loaded} />
      {data?.records.length === 0 && <NoRecord />}
      <Timeline topic={topic} records={records} isMerged={isMerged} />
    </>
  );
}

function NoRecord() {
  return (
    <div class="card">
      <EmptyState title="No record has this key" />
    </div>
  );
}

function KeySearch({ query, isMerged }: { query: RecordQuery; isMerged: boolean }) {
  const [feed, state] = useRecordFeed(query, FIRST_RECORDS);
  const rows = state.status === "reading" ? undefined : state.rows;
  const loaded = useLoaded(() => inWorker("loadDecoded", query.topic, rows ?? []), [rows]);
  return (
    <>
      <FeedProblems state={state} />
      <div class="bar">
        <FeedStatus feed={feed} state={state} isFiltered />
        {state.status === "resting" && (
          <Button label="Read later records" onClick={() => void feed.more()} />
        )}
      </div>
      <LoadNote of={loaded} />
      {state.status === "done" && rows?.length === 0 && <NoRecord />}
      {loaded.data && <Timeline topic={query.topic} records={loaded.data} isMerged={isMerged} />}
    </>
  );
}

function isLarge({ value, decoded }: PlacedRecord): boolean {
  return ((decoded?.value?.json ?? value)?.length ?? 0) > COMPARED_BYTES_MAX;
}

function comparedText(record: PlacedRecord): string | null {
  const { value, decoded } = record;
  if (value === null) return null;
  const text = isLarge(record) ? undefined : (decoded?.value?.json ?? contentText(value));
  return text ?? previewOf(value, 64, decoded?.value).text;
}

function Timeline({
  topic,
  records,
  isMerged,
}: {
  topic: string;
  records: readonly PlacedRecord[];
  isMerged: boolean;
}) {
  const states = useMemo(
    () => foldStates(records.map(comparedText), isMerged),
    [records, isMerged],
  );
  const named = records.findIndex((record) => placeText(record) === parameter("record"));
  const index = named < 0 ? records.length - 1 : named;
  const moveTo = (to: number): void =>
    records[to] && setParameters({ record: placeText(records[to]) });
  useShortcuts({ j: () => moveTo(index + 1), k: () => moveTo(index - 1) });
  const chosen = records[index];
  if (chosen === undefined) return null;
  const isOwn = states[index] === comparedText(chosen);
  const bytes = isOwn ? chosen.value : encodeUtf8(states[index] ?? "");
  const lastLarge = records.findLastIndex((record, at) => at <= index && isLarge(record));
  return (
    <div class="history">
      <Steps records={records} states={states} index={index} moveTo={moveTo} />
      <section class="card padded stack" aria-label="State of the key">
        <div class="bar apart">
          <h2>
            State after record {index + 1} of {records.length}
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
          onInput={(event) => moveTo(event.currentTarget.valueAsNumber - 1)}
        />
        {isMerged && lastLarge >= 0 && (
          <p role="note">
            This state may lack fields: record {lastLarge + 1} is too large to merge here. The
            program under “As code” merges all.
          </p>
        )}
        <SchemaProblem part="value" record={chosen} />
        <ValueView
          bytes={bytes}
          json={isOwn ? chosen.decoded?.value?.json : undefined}
          fileName={`${topic}-state.bin`}
        />
        <RecordLink topic={topic} place={chosen} />
      </section>
    </div>
  );
}

/** The page of records that has the one at `index`, each with what it changed. */
function Steps(props: {
  records: readonly PlacedRecord[];
  states: readonly (string | null)[];
  index: number;
  moveTo: (index: number) => void;
}) {
  const { records, states, index, moveTo } = props;
  const first = index - (index % PAGE_STEPS);
  const changes = useMemo(
    () =>
      states
        .slice(first, first + PAGE_STEPS)
        .map((after, at) => fieldChanges(states[first + at - 1] ?? null, after)),
    [states, first],
  );
  return (
    <div class="stack">
      <ol class="card timeline" aria-label="History">
        {records.slice(first, first + PAGE_STEPS).map((record, at) => (
          <li key={placeText(record)} aria-current={first + at === index}>
            <div class="bar">
              <button type="button" onClick={() => moveTo(first + at)}>
                <Moment timeMs={record.timestampMs} />
              </button>
              {record.value === null && <Badge tone="bad">Deleted</Badge>}
              <SchemaBadge record={record} />
            </div>
            <Changes changes={changes[at] ?? []} />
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

function SchemaBadge({ record }: { record: PlacedRecord }) {
  const schemaId = valueSchemaId(record);
  return schemaId === undefined ? null : <Badge>Schema {schemaId}</Badge>;
}

function Changes({ changes }: { changes: readonly FieldChange[] }) {
  if (changes.length === 0) return <small>No change seen</small>;
  return (
    <>
      <dl class="details mono">
        {changes.slice(0, CHANGES_SHOWN).map(({ path, before, after }) => (
          <div key={path}>
            <dt>
              <ClientText text={path} lengthMax={60} />
            </dt>
            <dd>
              {before !== undefined && (
                <del>
                  <ClientText text={before} lengthMax={80} />
                </del>
              )}{" "}
              {after !== undefined && (
                <ins>
                  <ClientText text={after} lengthMax={80} />
                </ins>
              )}
            </dd>
          </div>
        ))}
      </dl>
      {changes.length > CHANGES_SHOWN && (
        <small>and {plural(changes.length - CHANGES_SHOWN, "more field")}</small>
      )}
    </>
  );
}
