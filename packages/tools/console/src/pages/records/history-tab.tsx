import { encodeUtf8 } from "@stratalog/base";
import { useMemo } from "preact/hooks";
import { parameter, setParameters } from "../../browser/route.ts";
import { plural } from "../../core/count-text.ts";
import { keyOfHex } from "../../data/key-index.ts";
import { type KeyRecords, useFoundRecords, useIndexedRecords } from "../../data/key-records.ts";
import { useRecordFeed } from "../../data/record-feed.ts";
import { Button, SearchBox, Segments } from "../../components/controls.tsx";
import { EmptyState, LoadNote } from "../../components/notes.tsx";
import type { RecordQuery } from "../../worker/record-scan.ts";
import { FeedProblems, FeedStatus } from "./feed-status.tsx";
import { HistoryTimeline } from "./history-timeline.tsx";
import { useTyped } from "./query-controls.tsx";

const FIRST_RECORDS = 1_000;

function historyQuery(topic: string): RecordQuery | undefined {
  const field = (["key", "keyhex"] as const).find((name) => parameter(name) !== "");
  return (
    field && {
      topic,
      from: "newest",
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
  const { field, operand = "" } = terms[0] ?? {};
  const read = useIndexedRecords(topic, () =>
    field === "keyhex" ? keyOfHex(operand) : encodeUtf8(operand),
  );
  const { records, revision, isComplete, readEarlier } = read;
  return (
    <>
      {records.length > 0 && (
        <div class="bar">
          <span class="muted grow">
            {!isComplete && "The newest "}
            {plural(records.length, "record")} from the key index · revision {revision ?? "none"}
          </span>
          {readEarlier && <Button label="Read earlier records" onClick={readEarlier} />}
        </div>
      )}
      <History topic={topic} read={read} isMerged={isMerged} />
    </>
  );
}

function KeySearch({ query, isMerged }: { query: RecordQuery; isMerged: boolean }) {
  const [feed, state] = useRecordFeed(query, FIRST_RECORDS);
  const read = useFoundRecords(query.topic, feed, state);
  return (
    <>
      <FeedProblems state={state} />
      <div class="bar">
        <FeedStatus feed={feed} state={state} isFiltered />
        {read.readEarlier && <Button label="Read earlier records" onClick={read.readEarlier} />}
      </div>
      <History topic={query.topic} read={read} isMerged={isMerged} />
    </>
  );
}

function History({ read, ...shown }: { topic: string; read: KeyRecords; isMerged: boolean }) {
  const { records, loaded, isReading, isComplete } = read;
  if (isReading) return <LoadNote of={{}} />;
  return (
    <>
      <LoadNote of={loaded} />
      {isComplete && records.length === 0 && (
        <div class="card">
          <EmptyState title="No record has this key" />
        </div>
      )}
      <HistoryTimeline {...shown} records={records} isComplete={isComplete} />
    </>
  );
}
