import { DEADLINES } from "@stratalog/base/testing";
import type { Stratalog } from "@stratalog/client";
import { expect, vi } from "vitest";
import { numbers } from "./sample-records.ts";

/** Fills an empty queue that allows one attempt with jobs that have died of a plain `Error`. */
export async function addDeadJobs(
  log: Stratalog,
  name: string,
  count: number,
  messageOf: (number: number) => string,
): Promise<void> {
  const queue = log.queue({ name });
  await queue.addBatch(numbers(count).map((number) => ({ key: `${number}`, value: "" })));
  await using _worker = await queue.work({
    concurrency: 500,
    onError: () => {},
    handler: (job) => Promise.reject(new Error(messageOf(Number(String(job.key))))),
  });
  await vi.waitFor(
    async () => expect(await queue.counts()).toMatchObject({ dead: count }),
    DEADLINES.waitMs,
  );
}
