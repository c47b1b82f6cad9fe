import { countText, plural } from "../../core/count-text.ts";
import { foundText, hasGaps, type ScanProgress } from "../../core/scan-progress.ts";
import type { FeedState, RecordFeed } from "../../data/record-feed.ts";
import { Button } from "../../components/controls.tsx";
import { Badge, Callout, LoadNote } from "../../components/notes.tsx";
import { ClientText } from "../../components/texts.tsx";

const PROBLEMS_SHOWN = 3;

/** How far a feed has read, and what it has left out. */
export function FeedStatus({
  feed,
  state,
  isFiltered,
}: {
  feed: RecordFeed;
  state: FeedState;
  isFiltered: boolean;
}) {
  const { rows, firstIndex, status, progress, held, skippedCount } = state;
  const listed = countText(rows.length + Math.max(0, firstIndex));
  return (
    <div class="bar grow" aria-busy={status === "reading"}>
      <span class="muted">
        {progress &&
          (isFiltered
            ? foundText(progress)
            : `${listed} of ${plural(progress.totalCount, "record")}`)}
      </span>
      {progress && hasGaps(progress) && <Badge tone="warn">Incomplete</Badge>}
      {status === "reading" && isFiltered && <Button label="Stop" onClick={() => feed.stop()} />}
      {status === "stopped" && (
        <Button variant="primary" label="Continue" onClick={() => void feed.more()} />
      )}
      {(firstIndex > 0 || status === "full") && (
        <Badge>The list keeps {plural(rows.length, "row")}</Badge>
      )}
      {held.length > 0 && <Badge tone="good">{countText(held.length)} new while paused</Badge>}
      {skippedCount > 0 && <Badge tone="warn">{countText(skippedCount)} skipped to keep up</Badge>}
    </div>
  );
}

/** The records that a scan could not read or search. */
export function ScanGaps({ progress }: { progress: ScanProgress }) {
  const { problems, lost, undecodedCount, undecodedWhy, undecidedCount } = progress;
  const missing = [...new Map([...lost, ...problems])];
  return (
    <>
      {missing.length > 0 && (
        <Callout tone="warn">
          {missing.slice(0, PROBLEMS_SHOWN).map(([partition, why]) => (
            <p key={partition}>
              Records of partition {partition} are missing here: {why}.
              {lost.has(partition) && " They are added when it responds again."}
            </p>
          ))}
          {missing.length > PROBLEMS_SHOWN && (
            <p>
              Records of {plural(missing.length - PROBLEMS_SHOWN, "more partition")} are missing
              too.
            </p>
          )}
        </Callout>
      )}
      {undecodedCount > 0 && (
        <Callout tone="warn">
          <p>
            Not decoded, in {plural(undecodedCount, "record")}: <ClientText text={undecodedWhy} />.
            {undecidedCount > 0 &&
              ` The filter could not check ${countText(undecidedCount)} of them.`}
          </p>
        </Callout>
      )}
    </>
  );
}

export function FeedProblems({ state: { progress, error } }: { state: FeedState }) {
  const { late = [], unreadCount = 0 } = progress ?? {};
  const resumed = [...late];
  return (
    <>
      <LoadNote of={{ data: null, error }} />
      {progress && <ScanGaps progress={progress} />}
      {resumed.length > 0 && (
        <Callout tone="plain">
          <p>
            {resumed.length === 1
              ? `Partition ${resumed.join()}`
              : plural(resumed.length, "partition")}{" "}
            responded late, so the list is not fully sorted by time.
          </p>
        </Callout>
      )}
      {unreadCount > 0 && (
        <Callout tone="warn">
          <p>
            The filter compares a field, but found no JSON in {plural(unreadCount, "record")}. To
            search the text of such records, use a plain word.
          </p>
        </Callout>
      )}
    </>
  );
}
