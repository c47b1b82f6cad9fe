import { startTestCluster } from "@stratalog/testing";
import { expect, test, vi } from "vitest";
import { type SendMail, startMailer } from "./mail-queue.ts";

const HOUR_MS = 3_600_000;
const welcome = { to: "ann@example.com", subject: "Welcome" };

test("an e-mail is sent again after a failure", async () => {
  await using cluster = await startTestCluster({ clock: "virtual" });
  await using log = cluster.connect();
  const sendMail = vi.fn<SendMail>().mockRejectedValueOnce(new Error("the mail server is busy"));
  const queue = await startMailer(log, sendMail);

  await queue.add({ value: welcome });
  await expect.poll(() => queue.counts()).toMatchObject({ retrying: 1 });
  await cluster.advance(HOUR_MS);

  await expect.poll(() => queue.peek()).toEqual([]);
  expect(sendMail.mock.calls.map(([mail]) => mail)).toEqual([welcome, welcome]);
});

test("an e-mail that fails three times is dead", async () => {
  await using cluster = await startTestCluster({ clock: "virtual" });
  await using log = cluster.connect();
  const queue = await startMailer(log, () => Promise.reject(new Error("the mail server is down")));

  await queue.add({ value: welcome });
  for (const failedCount of [1, 2]) {
    await expect.poll(() => queue.peek()).toMatchObject([{ state: "retrying", failedCount }]);
    const [job] = await queue.peek();
    await cluster.advance(job!.timeMs - cluster.now());
  }

  await expect
    .poll(() => queue.peek())
    .toMatchObject([{ state: "dead", error: { message: "the mail server is down" } }]);
});

test("an e-mail without a valid address is never sent", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  const sendMail = vi.fn<SendMail>();
  const queue = await startMailer(log, sendMail);

  await queue.add({ value: { ...welcome, to: "ann" } });

  await expect.poll(() => queue.peek({ state: "dead", code: "BAD_ADDRESS" })).toHaveLength(1);
  expect(sendMail).not.toHaveBeenCalled();
});
