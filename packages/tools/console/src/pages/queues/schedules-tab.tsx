import { CodedError } from "@stratalog/base";
import type { QueueDescription, Schedule } from "@stratalog/protocol";
import { browserClock } from "../../browser/browser-time.ts";
import { momentText, utcText } from "../../browser/calendar.ts";
import { useLoaded } from "../../browser/loading.ts";
import { preferences } from "../../browser/preferences.ts";
import { countText } from "../../core/count-text.ts";
import { placeText } from "../../core/record-row.ts";
import { scheduleSnippet } from "../../core/snippets.ts";
import { durationText, exactDurationText } from "../../core/time-text.ts";
import { apiSession, callApi } from "../../data/api.ts";
import { may } from "../../data/session.ts";
import { CodeSample } from "../../components/code-sample.tsx";
import { Button, isSearched, NameSearch } from "../../components/controls.tsx";
import { DataTable, paged, type TableColumn } from "../../components/data-table.tsx";
import { FormDialog, openDialog, useSubject } from "../../components/dialog.tsx";
import { Badge, EmptyState, LoadNote, showToast } from "../../components/notes.tsx";
import { ClientText } from "../../components/texts.tsx";
import { QUEUE_POLL_MS, queueLink } from "./queue-details.tsx";
import { MissingPartitions } from "./queue-problems.tsx";
import { exactQueue, loadSameQueue } from "./queue-subject.ts";

const loadSchedules = ({ name, topic }: QueueDescription) =>
  callApi("listSchedules", { queue: name, topic, withoutJobs: true });

export function SchedulesTab({ queue }: { queue: QueueDescription }) {
  const loaded = useLoaded(() => loadSchedules(queue), [], QUEUE_POLL_MS);
  const { schedules = [], failures = [] } = loaded.data ?? {};
  const { rows, pager } = paged(schedules.filter(({ name }) => isSearched(name)));
  return (
    <>
      <LoadNote of={loaded} />
      <MissingPartitions things="The runs" failures={failures} />
      {loaded.data && schedules.length === 0 && <NoSchedules queue={queue} />}
      {schedules.length > 0 && (
        <div class="stack schedules">
          <div class="bar">
            <NameSearch label="Find a schedule" />
            {pager}
          </div>
          <DataTable label="Schedules" rows={rows} columns={columnsOf(queue)} />
          <small>
            Times are in {preferences.value.times === "UTC" ? "UTC" : "your time zone"}. A time
            stays due while the last job is unfinished, and during an outage. The next job stands
            for all such times, and the earlier ones count as missed.
          </small>
        </div>
      )}
    </>
  );
}

function columnsOf(queue: QueueDescription): readonly TableColumn<Schedule>[] {
  const removal: TableColumn<Schedule> = {
    title: "Action",
    variant: "number",
    cell: (schedule) => (
      <Button
        label="Remove"
        onClick={() => openDialog(<RemoveDialog queue={queue} schedule={schedule} />)}
      />
    ),
  };
  return [
    { title: "Schedule", cell: (schedule) => <NameAndTiming schedule={schedule} /> },
    { title: "Next run", cell: ({ status }) => status && <NextRun status={status} /> },
    {
      title: "Last run",
      cell: ({ partition, status }) => {
        if (!status?.lastRun) return status && <span class="muted">Not yet</span>;
        const { offset, scheduledMs } = status.lastRun;
        return (
          <div class="lines">
            <a href={queueLink(queue, "", { job: placeText({ partition, offset }) })}>
              Job {partition}/{offset}
            </a>
            <RunTime timeMs={scheduledMs} />
          </div>
        );
      },
    },
    { title: "Runs", variant: "number extra", cell: ({ status }) => status?.runCount },
    {
      title: "Missed",
      variant: "number",
      cell: ({ status }) => status && countText(status.skippedCount + status.missedCount),
    },
    ...(!apiSession.isReadOnly && may("produce", queue.topic) ? [removal] : []),
  ];
}

function NameAndTiming({ schedule }: { schedule: Schedule }) {
  const { name, cron, timeZone = "UTC", everyMs = 0 } = schedule;
  return (
    <div class="lines">
      <b>
        <ClientText text={name} />
      </b>
      {cron === undefined ? (
        <small>every {exactDurationText(everyMs)}</small>
      ) : (
        <small>
          <code>
            <ClientText text={cron} />
          </code>{" "}
          in <ClientText text={timeZone} />
        </small>
      )}
    </div>
  );
}

function NextRun({ status: { nextMs, failure } }: { status: NonNullable<Schedule["status"]> }) {
  if (failure) {
    return (
      <div class="lines">
        <p>
          <Badge tone="bad">Failing</Badge>
        </p>
        <small>
          <ClientText text={failure.message} /> <code>{failure.code}</code>
        </small>
      </div>
    );
  }
  if (nextMs === undefined) return <span class="muted">Never again</span>;
  const leftMs = nextMs - browserClock.wallMs();
  return (
    <div class="lines">
      {leftMs > 0 ? `In ${durationText(Math.max(1_000, leftMs))}` : "Due"}
      <RunTime timeMs={nextMs} />
    </div>
  );
}

/** Unlike `Moment`, it keeps the day on a small screen and has no milliseconds. */
function RunTime({ timeMs }: { timeMs: number }) {
  return (
    <small>
      <time title={utcText(timeMs)}>{momentText(timeMs).slice(0, -4)}</time>
    </small>
  );
}

function RemoveDialog({ queue, schedule }: { queue: QueueDescription; schedule: Schedule }) {
  const { name } = schedule;
  const load = async (): Promise<Schedule> => {
    await loadSameQueue(queue);
    const found = (await loadSchedules(queue)).schedules.find((each) => each.name === name);
    if (found !== undefined) return found;
    throw new CodedError("STATE_CHANGED", "this schedule has been removed in the meantime");
  };
  const subject = useSubject(schedule, load, (each) => [each.cron, each.timeZone, each.everyMs]);
  const submit = async (): Promise<void> => {
    const { existed } = await callApi("deleteSchedule", { ...exactQueue(queue), name });
    showToast(existed ? "Removed 1 schedule" : "The schedule was already removed");
  };
  return (
    <FormDialog
      title="Remove this schedule"
      subject={subject}
      verb="Remove"
      isDangerous
      submit={submit}
    >
      <NameAndTiming schedule={subject.state} />
      <p>It will add no more jobs. Those that it has added stay in the queue.</p>
      <p>An application that sets the schedule at start-up will create it again.</p>
    </FormDialog>
  );
}

function NoSchedules({ queue }: { queue: QueueDescription }) {
  return (
    <div class="card">
      <EmptyState title="No schedules">
        <p>
          A schedule adds a job by a cron pattern or at an interval, even while no application runs.
        </p>
        <CodeSample snippet={scheduleSnippet(queue)} />
      </EmptyState>
    </div>
  );
}
