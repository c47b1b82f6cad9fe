import type { QueuedJob } from "@stratalog/protocol";
import { browserClock } from "../../browser/browser-time.ts";
import { linkWith } from "../../browser/route.ts";
import { jobWait } from "../../core/job-wait.ts";
import { placeText } from "../../core/record-row.ts";
import type { LiveQueue } from "../../data/queues.ts";
import { ClientText } from "../../components/texts.tsx";

/** What a job waits for, and for how long. */
export function WaitsFor({ job, queue }: { job: QueuedJob; queue: LiveQueue }) {
  const { partition, behindOffset, lock } = job;
  const { cause, detail } = jobWait(job, queue, browserClock.wallMs());
  return (
    <div class="lines">
      <p>
        {cause}
        {lock && (
          <b>
            {" "}
            <ClientText text={lock.worker} />
          </b>
        )}
        {behindOffset !== undefined && (
          <>
            , at{" "}
            <a href={linkWith({ job: placeText({ partition, offset: behindOffset }) })}>
              offset {behindOffset}
            </a>
          </>
        )}
      </p>
      <small>{detail}</small>
    </div>
  );
}
