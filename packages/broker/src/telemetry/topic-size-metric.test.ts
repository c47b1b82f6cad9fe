import { expect, it } from "vitest";
import { BrokerMetrics } from "./broker-metrics.ts";
import { addTopicSizeMetric } from "./topic-size-metric.ts";

/** Topic `tN` has two replicas of N bytes on this broker, and a third partition elsewhere. */
function metricsOf(topicCount: number) {
  const topics = Array.from({ length: topicCount }, (_, at) => ({
    name: `t${at + 1}`,
    partitions: [{ group: at + 1 }, { group: at + 1 }, { group: 0 }],
  }));
  const metrics = new BrokerMetrics();
  addTopicSizeMetric(metrics, {
    view: { image: { topics } },
    replicas: { sizeBytesOf: (group) => (group === 0 ? undefined : group) },
  });
  return async (mayDescribeTopic: (name: string) => boolean) =>
    (await metrics.textFor({ mayDescribeTopic })).match(/(?<=^stratalog_topic_size_bytes).*/gm);
}

it("names the 50 largest topics, and adds up the others", async () => {
  const series = await metricsOf(53)(() => true);
  expect(series).toHaveLength(51);
  expect(series[0]).toBe('{topic="t53"} 106');
  expect(series.slice(-2)).toEqual(['{topic="t4"} 8', '{topic="(other)"} 12']);
});

it("names only the topics that the reader may describe, also while scrapes overlap", async () => {
  const scrape = metricsOf(2);
  expect(await Promise.all([scrape((name) => name === "t1"), scrape(() => true)])).toEqual([
    ['{topic="t1"} 2', '{topic="(other)"} 4'],
    ['{topic="t2"} 4', '{topic="t1"} 2', '{topic="(other)"} 0'],
  ]);
});
