import { CodedError } from "@stratalog/base";
import type { QueueDescription, QueuedJob } from "@stratalog/protocol";
import { useState } from "preact/hooks";
import { useLoaded } from "../../browser/loading.ts";
import { parameter } from "../../browser/route.ts";
import { visible } from "../../core/byte-text.ts";
import { plural } from "../../core/count-text.ts";
import { callApi } from "../../data/api.ts";
import { filterOfPlace, type JobFilter } from "../../data/queues.ts";
import { TextField } from "../../components/controls.tsx";
import { DIALOG_POLL_MS, FormDialog } from "../../components/dialog.tsx";
import { Callout, LoadNote, showToast } from "../../components/notes.tsx";
import { MissingPartitions, partitionsText } from "./queue-problems.tsx";
import { exactQueue, useJobSubject, useQueueSubject } from "./queue-subject.ts";

interface JobProps {
  queue: QueueDescription;
  job: QueuedJob;
}

/** Resuming also ends a worker's hold. */
export function PauseDialog({ queue, resumes }: { queue: QueueDescription; resumes: boolean }) {
  const subject = useQueueSubject(queue);
  const { name, paused } = subject.state;
  const verb = resumes ? "Resume" : "Pause";
  return (
    <FormDialog
      title={`${verb} ${visible(name)}`}
      subject={subject}
      verb={verb}
      submit={() => callApi("alterQueue", { ...exactQueue(queue), settings: { paused: !resumes } })}
    >
      <p>
        {resumes
          ? "Workers get jobs again."
          : "Workers finish the jobs that they hold, and get no others until the queue is resumed. Jobs can still be added."}
      </p>
      {paused !== queue.paused && (
        <Callout tone="warn">
          The queue was {paused ? "paused" : "resumed"} in the meantime.
        </Callout>
      )}
    </FormDialog>
  );
}

/** Shows the number of a dry run, and revives no more than that. It begins with the list's filter. */
export function ReviveDialog({ queue }: { queue: QueueDescription }) {
  const subject = useQueueSubject(queue);
  const [code, setCode] = useState(parameter("code"));
  const [partition, setPartition] = useState(parameter("partition"));
  const [most, setMost] = useState("");
  const isValid = /^\d{0,9}$/.test(partition) && /^(?:[1-9]\d{0,8})?$/.test(most);
  const filter: JobFilter = {
    ...(code !== "" && { code }),
    ...(partition !== "" && { partition: Number(partition) }),
  };
  const revive = (maxJobs: number | undefined, dryRun: boolean) =>
    callApi("reviveJobs", { ...exactQueue(queue), filter, maxJobs, dryRun });
  const trial = useLoaded(
    async () => (isValid ? revive(most === "" ? undefined : Number(most), true) : null),
    [code, partition, most],
    DIALOG_POLL_MS,
  );
  const tally = (subject.error ?? trial.error) ? undefined : trial.data;
  const { count = 0, failures = [] } = tally ?? {};
  const submit = async (): Promise<void> => {
    const done = await revive(count, false);
    const silent =
      done.failures.length === 0 ? "" : `; ${partitionsText(done.failures)} did not respond`;
    showToast(`Revived ${plural(done.count, "job")}${silent}`);
  };
  return (
    <FormDialog
      title={`Revive dead jobs of ${visible(queue.name)}`}
      subject={subject}
      verb={count === 0 ? "Revive" : `Revive ${plural(count, "job")}`}
      isReady={count > 0}
      submit={submit}
    >
      <TextField label="Error code" placeholder="Any" value={code} onChange={setCode} />
      <div class="fields">
        <TextField
          label="Partition"
          isNumber
          placeholder="All"
          value={partition}
          onChange={setPartition}
        />
        <TextField label="At most" isNumber placeholder="All" value={most} onChange={setMost} />
      </div>
      <div role="status" class="stack">
        {subject.error === undefined && <LoadNote of={trial} />}
        {!isValid && <Callout tone="warn">Enter integers. The maximum must be at least 1.</Callout>}
        {parameter("error") !== "" && (
          <Callout tone="warn">
            The list's search for an error message does not apply here. Jobs with other messages are
            revived too.
          </Callout>
        )}
        <MissingPartitions things="These jobs" failures={failures} />
        {tally &&
          (count === 0 ? (
            <p>
              No dead job that can be revived matches these conditions
              {failures.length > 0 && " in the partitions that answered"}.
            </p>
          ) : (
            <p>
              <b>{plural(count, "job")}</b> will wait for a worker again, with the attempt count
              reset.
            </p>
          ))}
      </div>
    </FormDialog>
  );
}

export function ReviveJobDialog({ queue, job }: JobProps) {
  const subject = useJobSubject({ queue, job }, (state) => state === "dead");
  const submit = async (): Promise<void> => {
    const filter = filterOfPlace(job);
    const { count, failures } = await callApi("reviveJobs", { ...exactQueue(queue), filter });
    const [silent] = failures;
    if (silent !== undefined) {
      const reason = silent.error?.message ?? "";
      throw new CodedError("OUTCOME_UNKNOWN", `its partition did not respond: ${reason}`);
    }
    if (count === 0) {
      const message = "this job is no longer dead, or its record cannot be read";
      throw new CodedError("INVALID_REQUEST", message);
    }
    showToast("Revived 1 job");
  };
  return (
    <FormDialog title="Revive this job" subject={subject} verb="Revive" submit={submit}>
      <p>
        The job at offset {job.offset} of partition {job.partition} will wait for a worker again,
        with the attempt count reset.
      </p>
    </FormDialog>
  );
}

export function CancelJobDialog(props: JobProps) {
  const {
    queue,
    job: { partition, offset },
  } = props;
  const subject = useJobSubject(props, (state) => state !== "locked");
  const submit = async (): Promise<void> => {
    const job = { partition, offset };
    const { outcome } = await callApi("cancelJob", { ...exactQueue(queue), job });
    if (outcome === "cancelled") return showToast("Cancelled 1 job");
    const what = outcome === "locked" ? "a worker has taken it" : "it has left the queue";
    throw new CodedError("INVALID_REQUEST", `this job was not cancelled: ${what} in the meantime`);
  };
  return (
    <FormDialog
      title="Cancel this job"
      subject={subject}
      verb="Cancel job"
      closeLabel="Keep it"
      isDangerous
      submit={submit}
    >
      <p>
        The job at offset {offset} of partition {partition} leaves the queue as if it were done, and
        cannot be revived.
      </p>
    </FormDialog>
  );
}

export function AbortJobDialog(props: JobProps) {
  const {
    queue,
    job: { partition, offset },
  } = props;
  const subject = useJobSubject(props, (state) => state === "locked");
  const submit = async (): Promise<void> => {
    const job = { partition, offset };
    const { outcome } = await callApi("cancelJobs", { ...exactQueue(queue), job, abort: true });
    if (outcome !== "not-found") return showToast("Cancelled 1 job");
    const message = "this job was not cancelled: it has left the queue in the meantime";
    throw new CodedError("INVALID_REQUEST", message);
  };
  return (
    <FormDialog
      title="Cancel this running job"
      subject={subject}
      verb="Cancel job"
      closeLabel="Let it run"
      isDangerous
      submit={submit}
    >
      <p>
        The handler of the job at offset {offset} of partition {partition} is told to stop through{" "}
        <code>job.signal</code>. What it has already done is not undone.
      </p>
      <p>
        The job stays locked until the handler returns. It is not retried, and cannot be revived.
      </p>
    </FormDialog>
  );
}
