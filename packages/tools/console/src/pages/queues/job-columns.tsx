import { useRef } from "preact/hooks";
import { useLoaded } from "../../browser/loading.ts";
import { linkWith, parameter, setParameters } from "../../browser/route.ts";
import { useShortcuts } from "../../browser/shortcuts.ts";
import { inWorker } from "../../browser/worker-client.ts";
import { placeText, type PlaceInTopic, type RecordRow } from "../../core/record-row.ts";
import type { TableColumn } from "../../components/data-table.tsx";
import { PreviewText } from "../../components/texts.tsx";
import { QUEUE_LIST_MS } from "./queue-details.tsx";

/** The two columns that every list of jobs has. It also lets the keys j and k step through the list. */
export function useJobColumns(
  topic: string,
  jobs: readonly PlaceInTopic[],
): Record<"link" | "record", TableColumn<PlaceInTopic>> {
  const rows = useRecordRows(topic, jobs);
  const step = (by: number): void => {
    const job = jobs[jobs.findIndex((each) => placeText(each) === parameter("job")) + by];
    if (job === undefined) return;
    setParameters({ job: placeText(job) });
    document.getElementById(`job-${placeText(job)}`)?.scrollIntoView({ block: "nearest" });
  };
  useShortcuts({ j: () => step(1), k: () => step(-1) });
  return {
    link: {
      title: "Job",
      cell: (job) => (
        <a
          id={`job-${placeText(job)}`}
          class="lines"
          href={linkWith({ job: placeText(job) })}
          aria-current={placeText(job) === parameter("job")}
        >
          <b>Offset {job.offset}</b>
          <small>partition {job.partition}</small>
        </a>
      ),
    },
    record: {
      title: "Key and value",
      variant: "extra",
      cell: (job) => {
        const row = rows.get(placeText(job));
        return (
          row && (
            <div class="lines clipped">
              <PreviewText preview={row.key} whenNull="no key" />
              <small>
                <PreviewText preview={row.value} whenNull="null" />
              </small>
            </div>
          )
        );
      },
    },
  };
}

/** The records of the listed jobs, by place. Each is read once, however often the list is polled. */
function useRecordRows(
  topic: string,
  jobs: readonly PlaceInTopic[],
): ReadonlyMap<string, RecordRow> {
  const known = useRef<ReadonlyMap<string, RecordRow>>(new Map());
  const load = async () => {
    const kept = jobs.flatMap((job) => known.current.get(placeText(job)) ?? []);
    const unread = jobs
      .filter((job) => !known.current.has(placeText(job)))
      .map(({ partition, offset }) => ({ partition, offset }))
      .sort((a, b) => a.offset - b.offset);
    const rows = unread.length === 0 ? [] : await inWorker("loadRows", topic, unread);
    return new Map([...kept, ...rows].map((row) => [placeText(row), row]));
  };
  // Polling asks only for what could not be read.
  const { data } = useLoaded(load, [jobs.map(placeText).join()], QUEUE_LIST_MS);
  known.current = data ?? known.current;
  return known.current;
}
