import type { QueuedJob } from "@stratalog/protocol";
import { linkWith } from "../../browser/route.ts";
import type { LiveQueue } from "../../data/queues.ts";
import { DataTable, type TableColumn } from "../../components/data-table.tsx";
import { ClientText } from "../../components/texts.tsx";
import { useJobColumns } from "./job-columns.tsx";
import { WaitsFor } from "./job-details.tsx";
import { ProgressView } from "./progress-view.tsx";
import { JobStateBadge } from "./queue-details.tsx";

/** `isPartial` says that some jobs could not be looked at. */
export function JobList(props: {
  queue: LiveQueue;
  jobs: readonly QueuedJob[];
  isPartial: boolean;
}) {
  const { queue, jobs, isPartial } = props;
  const { link, record } = useJobColumns(queue.topic, jobs);
  const columns: readonly TableColumn<QueuedJob>[] = [
    link,
    { title: "State", cell: ({ state }) => <JobStateBadge state={state} /> },
    {
      title: "Waits for",
      cell: (job) => (
        <div class="lines">
          <WaitsFor job={job} queue={queue} />
          {job.progress !== "" && <ProgressView json={job.progress} isBrief />}
        </div>
      ),
    },
    { title: "Last error", isWide: true, cell: (job) => job.failure && <LastError job={job} /> },
    record,
    { title: "Priority", variant: "number extra", cell: ({ priority }) => priority },
  ];
  const whenEmpty = isPartial ? "Cannot tell whether any job matches." : undefined;
  return <DataTable label="Jobs" columns={columns} rows={jobs} whenEmpty={whenEmpty} />;
}

function LastError({ job: { failure } }: { job: QueuedJob }) {
  const { code = "", message = "" } = failure ?? {};
  return (
    <div class="lines clipped">
      <ClientText text={message} />
      {code !== "" && (
        <a
          class="mono"
          title="List the jobs with this code"
          href={linkWith({ code, start: "", page: "" })}
        >
          <ClientText text={code} />
        </a>
      )}
    </div>
  );
}
