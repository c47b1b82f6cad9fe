import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { parameter } from "../../browser/route.ts";
import { saveFile } from "../../browser/take-out.ts";
import { inWorker } from "../../browser/worker-client.ts";
import { plural } from "../../core/count-text.ts";
import { CSV_HEADING, csvLine, exportLine } from "../../core/record-export.ts";
import { type PlacedRecord, parsePlace, type RecordRow } from "../../core/record-row.ts";
import { replaySnippet } from "../../core/snippets.ts";
import { type LiveMode, useRecordFeed } from "../../data/record-feed.ts";
import { CodeButton } from "../../components/code-sample.tsx";
import { Button, Segments } from "../../components/controls.tsx";
import { FormDialog, openDialog } from "../../components/dialog.tsx";
import { EmptyState } from "../../components/notes.tsx";
import type { RecordQuery } from "../../worker/record-scan.ts";
import { FeedProblems, FeedStatus } from "./feed-status.tsx";
import { type RecordColumn, RecordList } from "./record-list.tsx";
import { RecordPanel } from "./record-panel.tsx";

interface BrowserProps {
  query: RecordQuery;
  live: LiveMode;
  columns: readonly RecordColumn[];
  /** Shown when there are no records at all. */
  empty: ComponentChildren;
  /** Shown above the list. */
  summary?: (rows: readonly RecordRow[]) => ComponentChildren;
  actions: (record: PlacedRecord) => ComponentChildren;
}

/** The rows of a query, and beside them the record that the URL names. */
export function RecordBrowser({ query, live, columns, empty, summary, actions }: BrowserProps) {
  const { topic, from, partition } = query;
  const [feed, state] = useRecordFeed(query);
  const { rows, status, progress } = state;
  useLayoutEffect(() => feed.setLive(live), [feed, live]);
  const place = parsePlace(parameter("record"));
  const isWhole =
    typeof from === "string" &&
    partition === undefined &&
    progress?.problems.size === 0 &&
    progress.lost.size === 0;
  const nothing =
    isWhole && progress.totalCount === 0 ? (
      empty
    ) : (
      <EmptyState title="No record found">
        <p>Try another filter, start or partition.</p>
      </EmptyState>
    );
  return (
    <>
      <FeedProblems state={state} />
      {summary?.(rows)}
      <div class="browser">
        <div class="card listing">
          <RecordList feed={feed} state={state} columns={columns}>
            {rows.length === 0 && status === "done" && nothing}
          </RecordList>
          <div class="bar listing-foot">
            <FeedStatus feed={feed} state={state} isFiltered={query.terms.length > 0} />
            <CodeButton
              title="Read these records from code"
              note="The code reads oldest first, and without the filter."
              snippet={replaySnippet(topic, from === "newest" ? "earliest" : from, partition)}
            />
            <Button
              icon="save"
              label="Save"
              isDisabled={rows.length === 0}
              onClick={() =>
                openDialog(
                  <SaveDialog topic={topic} rows={from === "newest" ? rows.toReversed() : rows} />,
                )
              }
            />
          </div>
        </div>
        {place && <RecordPanel topic={topic} place={place} actions={actions} />}
      </div>
    </>
  );
}

function SaveDialog({ topic, rows }: { topic: string; rows: readonly RecordRow[] }) {
  const [format, setFormat] = useState("JSON lines");
  const submit = async (): Promise<void> => {
    const records = await inWorker("loadPlaces", topic, rows);
    const isCsv = format === "CSV";
    const lines = isCsv
      ? [CSV_HEADING, ...records.map(csvLine)]
      : records.map((record) => exportLine(topic, record));
    saveFile(
      `${topic}.${isCsv ? "csv" : "jsonl"}`,
      lines.map((line) => `${line}\n`),
    );
  };
  return (
    <FormDialog title={`Save ${plural(rows.length, "record")}`} verb="Save" submit={submit}>
      <p>
        This saves the records that the list has loaded, in full and oldest first.{" "}
        <code>strata produce --json</code> reads the JSON lines.
      </p>
      <div class="bar">
        <Segments
          label="Format"
          choices={["JSON lines", "CSV"]}
          value={format}
          onChange={setFormat}
        />
      </div>
    </FormDialog>
  );
}
