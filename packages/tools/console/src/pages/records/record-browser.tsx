import type { ComponentChildren } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { parameter } from "../../browser/route.ts";
import { type PlacedRecord, parsePlace, type RecordRow } from "../../core/record-row.ts";
import { hasGaps } from "../../core/scan-progress.ts";
import { replaySnippet } from "../../core/snippets.ts";
import { type LiveMode, useRecordFeed } from "../../data/record-feed.ts";
import { CodeButton } from "../../components/code-sample.tsx";
import { Button } from "../../components/controls.tsx";
import { openDialog } from "../../components/dialog.tsx";
import { EmptyState } from "../../components/notes.tsx";
import type { RecordQuery } from "../../worker/record-scan.ts";
import { FeedProblems, FeedStatus } from "./feed-status.tsx";
import { type RecordColumn, RecordList } from "./record-list.tsx";
import { RecordPanel } from "./record-panel.tsx";
import { SaveDialog } from "./save-dialog.tsx";

/** A search with fewer matches runs to its end by itself, and so gives a final count. */
const FIRST_MATCHES = 1_000;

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
  const isFiltered = query.terms.length > 0;
  const [feed, state] = useRecordFeed(query, isFiltered ? FIRST_MATCHES : undefined);
  const { rows, status, progress } = state;
  useLayoutEffect(() => feed.setLive(live), [feed, live]);
  const place = parsePlace(parameter("record"));
  const isWhole = typeof from === "string" && partition === undefined;
  const hasUnread = progress !== undefined && progress.readCount < progress.totalCount;
  const nothing =
    progress && hasGaps(progress) ? (
      <EmptyState title="Not all records could be read">
        <p>Nothing was found in the others.</p>
      </EmptyState>
    ) : isWhole && progress?.totalCount === 0 ? (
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
            <FeedStatus feed={feed} state={state} isFiltered={isFiltered} />
            {isFiltered && hasUnread && status === "resting" && (
              <Button label="Find more" onClick={() => void feed.more(Infinity)} />
            )}
            <CodeButton
              title="Read these records from code"
              note="The code reads oldest first, and without the filter."
              snippet={replaySnippet(topic, from === "newest" ? "earliest" : from, partition)}
            />
            <Button
              icon="save"
              label="Save"
              isDisabled={rows.length === 0}
              onClick={() => progress && openDialog(<SaveDialog query={query} listed={progress} />)}
            />
          </div>
        </div>
        {place && <RecordPanel topic={topic} place={place} actions={actions} />}
      </div>
    </>
  );
}
