import { json, type Stratalog } from "@stratalog/client";

/** An e-mail to send. */
export interface Mail {
  readonly to: string;
  readonly subject: string;
}

/** Sends one e-mail through your provider, and rejects if that fails. */
export type SendMail = (mail: Mail, signal: AbortSignal) => Promise<void>;

/** Creates the queue if it is missing, starts a worker, and returns the queue. */
export async function startMailer(log: Stratalog, sendMail: SendMail) {
  await log.admin().createQueue({
    name: "mail",
    retry: { attempts: 3, backoffMs: 60_000 },
    ifNotExists: true,
  });
  const queue = log.queue({ name: "mail", value: json<Mail>() });
  await queue.work({
    concurrency: 10,
    timeoutMs: 30_000,
    handler: async (job, { signal }) => {
      const mail = job.value;
      if (!mail?.to.includes("@")) {
        // Another attempt would not help, so the job is dead at once.
        await job.fail({ code: "BAD_ADDRESS", message: "the recipient is not an e-mail address" });
        return;
      }
      // If this throws, the queue runs the job again after the backoff.
      await sendMail(mail, signal);
    },
  });
  return queue;
}
