import { once } from "node:events";
import type { Stratalog } from "@stratalog/client";
import { eventually } from "../waits/eventually.ts";

const HOUR_MS = 3_600_000;
const FAILURES: Readonly<Record<string, { code: string; message: string }>> = {
  bounce: { code: "BOUNCED", message: "550 5.1.1 the mailbox does not exist" },
  reject: { code: "SPAM", message: "554 5.7.1 the message was refused by the receiver's filter" },
  defer: { code: "GREYLISTED", message: "451 4.7.1 try again later" },
};

/** The jobs of partition 0, by offset. Each ends in the state that its `outcome` leads to. */
const MAILS = [
  { key: "ada", subject: "Your invoice", outcome: "bounce" },
  { key: "bo", subject: "Your invoice", outcome: "bounce" },
  { key: "cy", subject: "Spring sale", outcome: "reject" },
  { key: "dee", subject: "Your order has shipped", outcome: "defer" },
  { key: "dee", subject: "Your parcel has arrived" },
  { key: "eli", subject: "How was your order?", delayMs: 24 * HOUR_MS },
  { key: "fay", subject: "Your yearly statement", outcome: "hang" },
];

/**
 * Makes the queue `mail` on the topic `outbox`, with jobs in every state: 2 waiting, 1 delayed,
 * 1 locked, 1 retrying and 3 dead. Resolves with the worker that holds the locked one.
 */
export async function seedMail(log: Stratalog, workerName = "mailer-1") {
  await log.admin().createQueue({ name: "mail", topic: "outbox", partitions: 2, orderBy: "key" });
  await using queue = log.queue({ name: "mail" });
  for (const { key, delayMs, ...mail } of MAILS)
    await queue.add({ partition: 0, key, delayMs, value: { to: `${key}@example.com`, ...mail } });
  const worker = await log.queue({ name: "mail" }).work({
    name: workerName,
    drainTimeoutMs: 0,
    handler: async (job, { signal }) => {
      const { outcome } = job.json<{ outcome: string }>();
      if (outcome === "hang") await once(signal, "abort");
      else if (outcome === "defer") await job.retry({ delayMs: HOUR_MS, error: FAILURES[outcome] });
      else await job.fail(FAILURES[outcome]);
    },
  });
  await eventually("the worker holds its last job", async () => {
    const { locked, retrying, dead } = await queue.counts();
    return locked === 1 && retrying === 1 && dead === 3;
  });
  const refund = { to: "gus@example.com", subject: "Your refund" };
  await queue.add({ partition: 1, key: "gus", priority: 9, value: refund });
  return worker;
}
