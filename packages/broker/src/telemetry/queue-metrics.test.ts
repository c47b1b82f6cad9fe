import { emptyImage } from "@stratalog/metadata";
import type { QueueBound } from "@stratalog/queues";
import { expect, it, vi } from "vitest";
import { BrokerMetrics } from "./broker-metrics.ts";
import { type LeaderQueueStatus, QueueMetrics } from "./queue-metrics.ts";

function leaderStatus(
  queue: string,
  oldestMs: number,
  bounds: QueueBound[] = [],
): LeaderQueueStatus {
  const counts = { waiting: 1, delayed: 0, locked: 0, retrying: 0, dead: 0 };
  const offsets = { startOffset: 0, doneOffset: 0, endOffset: 1, lostCount: 0 };
  return { queue, topic: "t", status: { counts, oldestMs, bounds, ...offsets } };
}

it("the 100 oldest queues and those at a limit have series, and no deleted one", async () => {
  const [metrics, queues] = [new BrokerMetrics(), new QueueMetrics()];
  const all = Array.from({ length: 150 }, (_, at) => leaderStatus(`q${at}`, at * 1_000));
  for (const { queue } of all) queues.count(queue, "done", 2);
  queues.addTo(metrics, {
    image: emptyImage,
    ledQueues: () => [...all, leaderStatus("q0", 5, ["locks"])],
  });
  const text = await metrics.registry.metrics();
  expect(text.match(/^stratalog_queue_oldest_job_seconds/gm)).toHaveLength(101);
  expect(text).toContain('stratalog_queue_oldest_job_seconds{queue="q149",topic="t"} 149');
  expect(text).toContain('stratalog_queue_jobs{queue="q0",topic="t",state="waiting"} 2');
  expect(text).toContain('stratalog_queue_at_bound{queue="q0",topic="t",bound="locks"} 1');
  expect(text.match(/^stratalog_queue_job_events_total.*/gm)).toEqual([
    'stratalog_queue_job_events_total{queue="",event="done"} 100',
  ]);
});

it("only a throttled queue has a series that says why", async () => {
  const [metrics, hooks] = [new BrokerMetrics(), leaderStatus("hooks", 5)];
  const limited = { ...hooks, status: { ...hooks.status, throttle: { reason: "rate" } } } as const;
  new QueueMetrics().addTo(metrics, {
    image: emptyImage,
    ledQueues: () => [leaderStatus("mail", 5), limited],
  });
  expect((await metrics.registry.metrics()).match(/^stratalog_queue_throttled.*/gm)).toEqual([
    'stratalog_queue_throttled{queue="hooks",topic="t",reason="rate"} 1',
  ]);
});

it("no kind of trouble hides another, and a scrape reads the queues once", async () => {
  const changed = (one: LeaderQueueStatus, change: object) => ({
    ...one,
    status: { ...one.status, ...change },
  });
  const crowd = Array.from({ length: 600 }, (_, at) => [
    leaderStatus(`empty${at}`, 0),
    leaderStatus(`bound${at}`, 5, ["locks"]),
    changed(leaderStatus(`throttled${at}`, 9_000_000), { throttle: { reason: "rate" } }),
  ]);
  const failing = changed(leaderStatus("failing", 0), {
    counts: { ...leaderStatus("", 0).status.counts, dead: 1 },
  });
  const hung = changed(leaderStatus("hung", 0), { oldestLockMs: 4_000_000 });
  const read = vi.fn(() => [...crowd.flat(), failing, hung, leaderStatus("forgotten", 700_000)]);
  const metrics = new BrokerMetrics();
  new QueueMetrics().addTo(metrics, { image: emptyImage, ledQueues: read });
  const text = await metrics.registry.metrics();
  expect(text).toContain('stratalog_queue_jobs{queue="failing",topic="t",state="dead"} 1');
  expect(text).toContain('stratalog_queue_oldest_job_seconds{queue="forgotten",topic="t"} 700');
  expect(text.match(/^stratalog_queue_oldest_job_seconds/gm)).toHaveLength(1_003);
  expect(text).toContain('stratalog_queue_oldest_lock_seconds{queue="hung",topic="t"} 4000');
  await metrics.registry.metrics();
  expect(read).toHaveBeenCalledTimes(2);
});

it("a death is counted by name although healthy queues came first", async () => {
  const [metrics, queues] = [new BrokerMetrics(), new QueueMetrics()];
  for (let at = 0; at < 600; at++) queues.count(`q${at}`, "done", 1);
  queues.count("failing", "dead", 1);
  const empty = emptyImage();
  const topic = { name: "t", queues: [{ name: "failing" }] };
  const image = { ...empty, topics: empty.topics.with("t" as never, topic as never) };
  queues.addTo(metrics, { image: () => image, ledQueues: () => [] });
  expect(await metrics.registry.metrics()).toContain('{queue="failing",event="dead"} 1');
});
