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
import { FormDialog } from "../../components/dialog.tsx";
import { Callout, LoadNote, showToast } from "../../components/notes.tsx";
import { MissingPartitions, partitionsText } from "./queue-problems.tsx";

interface JobProps {
  queue: QueueDescription;
  job: QueuedJob;
}

/** Resuming also ends a worker's hold. */
export function PauseDialog(props: { queue: QueueDescription; resumes: boolean }) {
  const {
    queue: { name, topic },
    resumes,
  } = props;
  const verb = resumes ? "Resume" : "Pause";
  return (
    <FormDialog
      title={`${verb} ${visible(name)}`}
      verb={verb}
      submit={() => callApi("alterQueue", { queue: name, topic, settings: { paused: !resumes } })}
    >
      <p>
        {resumes
          ? "Workers get jobs again."
          : "Workers finish the jobs that they hold, and get no others until the queue is resumed. Jobs can still be added."}
      </p>
    </FormDialog>
  );
}

/** Shows the number of a dry run, and revives no more than that. It begins with the list's filter. */
export function ReviveDialog({ queue: { name, topic } }: { queue: QueueDescription }) {
  const [code, setCode] = useState(parameter("code"));
  const [partition, setPartition] = useState(parameter("partition"));
  const [most, setMost] = useState("");
  const isValid = /^\d{0,9}$/.test(partition) && /^(?:[1-9]\d{0,8})?$/.test(most);
  const filter: JobFilter = {
    ...(code !== "" && { code }),
    ...(partition !== "" && { partition: Number(partition) }),
  };
  const revive = (maxJobs: number | undefined, dryRun: boolean) =>
    callApi("reviveJobs", { queue: name, topic, filter, maxJobs, dryRun });
  const trial = useLoaded(
    async () => (isValid ? revive(most === "" ? undefined : Number(most), true) : null),
    [code, partition, most],
  );
  const { count = 0, failures = [] } = trial.data ?? {};
  const submit = async (): Promise<void> => {
    const done = await revive(count, false);
    const silent =
      done.failures.length === 0 ? "" : `; ${partitionsText(done.failures)} did not respond`;
    showToast(`Revived ${plural(done.count, "job")}${silent}`);
  };
  return (
    <FormDialog
      title={`Revive dead jobs of ${visible(name)}`}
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
        <LoadNote of={trial} />
        {!isValid && <Callout tone="warn">Enter integers. The maximum must be at least 1.</Callout>}
        {parameter("error") !== "" && (
          <Callout tone="warn">
            The list's search for an error message does not apply here. Jobs with other messages are
            revived too.
          </Callout>
        )}
        <MissingPartitions things="These jobs" failures={failures} />
        {trial.data &&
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

export function ReviveJobDialog({ queue: { name, topic }, job }: JobProps) {
  const submit = async (): Promise<void> => {
    const filter = filterOfPlace(job);
    const { count, failures } = await callApi("reviveJobs", { queue: name, topic, filter });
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
    <FormDialog title="Revive this job" verb="Revive" submit={submit}>
      <p>
        The job at offset {job.offset} of partition {job.partition} will wait for a worker again,
        with the attempt count reset.
      </p>
    </FormDialog>
  );
}

export function CancelJobDialog({ queue: { name, topic }, job: { partition, offset } }: JobProps) {
  const submit = async (): Promise<void> => {
    const job = { partition, offset };
    const { outcome } = await callApi("cancelJob", { queue: name, topic, job });
    if (outcome === "cancelled") return showToast("Cancelled 1 job");
    const what = outcome === "locked" ? "a worker has taken it" : "it has left the queue";
    throw new CodedError("INVALID_REQUEST", `this job was not cancelled: ${what} in the meantime`);
  };
  return (
    <FormDialog
      title="Cancel this job"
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

export function AbortJobDialog({ queue: { name, topic }, job: { partition, offset } }: JobProps) {
  const submit = async (): Promise<void> => {
    const job = { partition, offset };
    const { outcome } = await callApi("cancelJobs", { queue: name, topic, job, abort: true });
    if (outcome !== "not-found") return showToast("Cancelled 1 job");
    const message = "this job was not cancelled: it has left the queue in the meantime";
    throw new CodedError("INVALID_REQUEST", message);
  };
  return (
    <FormDialog
      title="Cancel this running job"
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
