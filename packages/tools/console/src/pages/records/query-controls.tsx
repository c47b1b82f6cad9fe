import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { browserTimers } from "../../browser/browser-time.ts";
import { preferredZone, readMoment } from "../../browser/calendar.ts";
import { useObserved } from "../../browser/observable.ts";
import { preferences } from "../../browser/preferences.ts";
import { parameter, setParameters } from "../../browser/route.ts";
import { filterWithZone, parseFilter } from "../../core/filter-syntax.ts";
import { timeProblem, type ZoneChoice, withZone } from "../../core/time-text.ts";
import { Button, SearchBox, Select } from "../../components/controls.tsx";
import { DataTable } from "../../components/data-table.tsx";
import { Dialog, openDialog } from "../../components/dialog.tsx";
import type { RecordQuery } from "../../worker/record-scan.ts";

const TYPING_MS = 250;
/** The zone of a time that a URL has without one. */
const LINK_ZONE = "UTC";
const STARTS = Object.entries({
  "": "Newest first",
  start: "Oldest first",
  offset: "From offset",
  time: "From time",
});
const EXAMPLES = Object.entries({
  "refund berlin": "both words, anywhere in key, value or headers",
  '"card declined"': "this phrase",
  "key:o-17": "exactly this key",
  "key~o-1": "a key that contains this",
  "keyhex:00ff01": "a binary key",
  "value:null": "deletions",
  "header.source:web": "a header's value",
  "value.customer.id = 42": "a JSON field; also !=, <, <=, >, >=",
  "value.items.0.sku:A7": "a field in a list",
  "time > -15m": "the last 15 minutes",
  "time >= 2026-01-31 12:00": "from this time on, in the zone of the list",
  "partition:3 offset >= 100": "a range of one partition",
});

/** Parameters of the URL, once they have stopped changing: a search starts after the typing. */
export function useTyped(...names: readonly string[]): string {
  const current = JSON.stringify(names.map(parameter));
  const [typed, setTyped] = useState(current);
  useLayoutEffect(() => {
    const timer = browserTimers.after(TYPING_MS, () => setTyped(current));
    return () => timer.cancel();
  }, [current]);
  return typed;
}

/**
 * The text of a box whose times go into the URL with their zone, so that a link finds the same
 * records everywhere. The box keeps what was typed for as long as that means what the URL says.
 */
function useZonedParameter(name: string, zoned: (text: string, zone: ZoneChoice) => string) {
  const [typed, setTyped] = useState("");
  useObserved(preferences);
  const linked = zoned(parameter(name), LINK_ZONE);
  const change = (text: string): void => {
    setTyped(text);
    setParameters({ [name]: zoned(text, preferredZone()) });
  };
  return [zoned(typed, preferredZone()) === linked ? typed : linked, change] as const;
}

function readLinkedTime(text: string): number | undefined {
  return readMoment(withZone(text, LINK_ZONE));
}

/** The query that the URL describes, or what is wrong with it. */
export function queryInRoute(topic: string): RecordQuery | string {
  const filter = parseFilter(parameter("q"), readLinkedTime);
  if ("problem" in filter) return filter.problem;
  const at = parameter("at").trim();
  const query = {
    ...filter,
    topic,
    partition: parameter("partition") === "" ? undefined : Number(parameter("partition")),
  };
  switch (parameter("from")) {
    case "start":
      return { ...query, from: "earliest" };
    case "offset":
      return /^\d{1,15}$/.test(at)
        ? { ...query, from: { offset: Number(at) } }
        : "An offset is an integer, 0 or greater.";
    case "time": {
      const timestampMs = readLinkedTime(at);
      return timestampMs === undefined ? timeProblem(at) : { ...query, from: { timestampMs } };
    }
    default:
      return { ...query, from: "newest" };
  }
}

/** The filter, followed by the controls of its page. */
export function FilterBar({ children }: { children: ComponentChildren }) {
  const [filter, setFilter] = useZonedParameter("q", filterWithZone);
  const help = (
    <Dialog title="Filters">
      <p class="muted">
        A record must meet every condition. The whole topic is searched, in this browser.
      </p>
      <div class="examples">
        <DataTable
          label="Examples"
          rows={EXAMPLES}
          columns={[
            { title: "Filter", cell: ([example]) => <code>{example}</code> },
            { title: "Finds", cell: ([, meaning]) => meaning },
          ]}
        />
      </div>
    </Dialog>
  );
  return (
    <div class="bar">
      <div class="filter">
        <SearchBox
          label="Filter records"
          placeholder="Search words, key:o-17, value.total > 100"
          value={filter}
          onChange={setFilter}
        />
        <Button variant="quiet" label="Syntax" onClick={() => openDialog(help)} />
      </div>
      {children}
    </div>
  );
}

export function RangeControls({ partitionCount }: { partitionCount: number }) {
  const from = parameter("from");
  const [at, setAt] = useZonedParameter("at", withZone);
  const partitions = Array.from(
    { length: partitionCount },
    (_, index) => [`${index}`, `Partition ${index}`] as const,
  );
  const startAt = (choice: string): void =>
    setParameters({ from: choice, at: { offset: "0", time: "-15m" }[choice], live: undefined });
  return (
    <>
      <Select
        label="Partition"
        value={parameter("partition")}
        options={[["", "All partitions"], ...partitions]}
        onChange={(partition) => setParameters({ partition })}
      />
      <Select label="Start" value={from} options={STARTS} onChange={startAt} />
      {(from === "offset" || from === "time") && (
        <input
          type="text"
          class="short"
          aria-label={`First ${from}`}
          value={at}
          onInput={(event) => setAt(event.currentTarget.value)}
        />
      )}
    </>
  );
}
