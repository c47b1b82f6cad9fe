import type { QueuedJob } from "@stratalog/protocol";
import { useLoaded } from "../../browser/loading.ts";
import { setParameters } from "../../browser/route.ts";
import { inWorker } from "../../browser/worker-client.ts";
import { placeText, type PlaceInTopic } from "../../core/record-row.ts";
import { durationText, exactDurationText } from "../../core/time-text.ts";
import { type LiveQueue, loadJob, queuePermissions } from "../../data/queues.ts";
import { Button, CopyButton } from "../../components/controls.tsx";
import { openDialog } from "../../components/dialog.tsx";
import { DetailList, SidePanel } from "../../components/layout.tsx";
import { Callout, LoadNote } from "../../components/notes.tsx";
import { ClientText, Moment, RecordLink } from "../../components/texts.tsx";
import { RecordDetails } from "../records/record-panel.tsx";
import { WaitsFor } from "./job-details.tsx";
import { FinishedJobDetails } from "./job-outcome.tsx";
import { ProgressView } from "./progress-view.tsx";
import { AbortJobDialog, CancelJobDialog, ReviveJobDialog } from "./queue-dialogs.tsx";
import { JobStateBadge, QUEUE_POLL_MS } from "./queue-details.tsx";

/** One job with its record. Both are read by their place, so a link to a job needs no list. */
export function JobPanel({ queue, place }: { queue: LiveQueue; place: PlaceInTopic }) {
  const { topic } = queue;
  const loaded = useLoaded(() => loadJob(queue, place), [placeText(place)], QUEUE_POLL_MS);
  const read = useLoaded(() => inWorker("loadDecoded", topic, [place]), [placeText(place)]);
  const { job, outcome = "" } = loaded.data ?? {};
  const record = read.data?.[0];
  return (
    <SidePanel
      title={`Partition ${place.partition}, offset ${place.offset}`}
      tools={<CopyButton label="Copy link" text={() => location.href} />}
      onClose={() => setParameters({ job: undefined })}
    >
      <LoadNote of={loaded} />
      {job?.state === "finished" ? (
        <FinishedJobDetails queue={queue} place={place} outcome={outcome} />
      ) : (
        job && <JobDetails queue={queue} job={job} />
      )}
      {loaded.data && job === undefined && (
        <Callout tone="plain">The queue has no job at this offset.</Callout>
      )}
      <hr />
      <h3>
        Record: <RecordLink topic={topic} place={place} />
      </h3>
      {job?.state === "finished" && read.error?.code === "OFFSET_OUT_OF_RANGE" ? (
        <p class="muted">The record has been removed from the topic.</p>
      ) : (
        <LoadNote of={read} />
      )}
      {record && <RecordDetails topic={topic} record={record} />}
    </SidePanel>
  );
}

function JobDetails({ queue, job }: { queue: LiveQueue; job: QueuedJob }) {
  const { state, failure, lock, progress, backoffMs, attempts = queue.attempts } = job;
  const needs = queuePermissions("handleJobs", queue);
  const CancelDialog = state === "locked" ? AbortJobDialog : CancelJobDialog;
  const isDue = state === "delayed" || state === "retrying";
  return (
    <>
      <div class="bar">
        <JobStateBadge state={state} />
        <span class="grow" />
        {state === "dead" && (
          <Button
            changesCluster
            icon="back"
            label="Revive"
            needs={needs}
            onClick={() => openDialog(<ReviveJobDialog queue={queue} job={job} />)}
          />
        )}
        {(state !== "locked" || !job.isAborted) && (
          <Button
            changesCluster
            label="Cancel job"
            needs={needs}
            onClick={() => openDialog(<CancelDialog queue={queue} job={job} />)}
          />
        )}
      </div>
      {failure && (
        <div class="callout" data-tone={state === "dead" ? "bad" : "warn"}>
          <h3>Last error</h3>
          <p>
            {failure.message === "" ? <i>No message.</i> : <ClientText text={failure.message} />}{" "}
            <code>
              <ClientText text={failure.code} />
            </code>
          </p>
        </div>
      )}
      <DetailList
        details={{
          "Waits for": <WaitsFor job={job} queue={queue} />,
          ...(progress !== "" && { Progress: <ProgressView json={progress} /> }),
          [isDue ? "Due at" : "Since"]: <Moment timeMs={job.timeMs} />,
          ...(lock && {
            Lock: `Ends in ${durationText(lock.leftMs)} unless it is renewed`,
            Token: `${lock.token}`,
          }),
          Priority: job.priority,
          "Failed attempts": job.failedCount,
          "Allowed attempts":
            attempts === queue.attempts ? attempts : `${attempts}, set for this job`,
          ...(backoffMs !== undefined && {
            "Back-off": `${exactDurationText(backoffMs)}, set for this job`,
          }),
        }}
      />
    </>
  );
}
