import type { PageReader } from "@stratalog/gateways";
import type { ClusterView } from "@stratalog/metadata";
import type { ReplicaLookup } from "@stratalog/services";
import type { BrokerMetrics, Series } from "./broker-metrics.ts";

/** Clients can create topics, so the series need a limit. */
const TOPICS_MAX = 50;
/** The label of all other topics. No topic can have this name. */
const OTHERS = "(other)";

interface SizeSources {
  readonly view: Pick<ClusterView, "image">;
  readonly replicas: Pick<ReplicaLookup, "sizeBytesOf">;
}

/** Adds the gauge of the topics that take the most space on this broker. */
export function addTopicSizeMetric(metrics: BrokerMetrics, sources: SizeSources): void {
  metrics.addGaugeByReader((reader) => ({
    name: "topic_size_bytes",
    help:
      `Bytes of a topic's replicas on this broker, for the ${TOPICS_MAX} largest topics that the ` +
      `reader may describe. The topic "${OTHERS}" is the sum of the rest.`,
    labels: ["topic"],
    read: () => largestTopics(sources, reader),
  }));
}

function largestTopics({ view, replicas }: SizeSources, reader: PageReader): Series<"topic">[] {
  const all = Array.from(view.image.topics.values(), ({ name, partitions }) => ({
    labels: { topic: name },
    value: partitions.reduce((sum, { group }) => sum + (replicas.sizeBytesOf(group) ?? 0), 0),
  }));
  const named = all
    .filter(({ labels, value }) => value > 0 && reader.mayDescribeTopic(labels.topic))
    .toSorted((a, b) => b.value - a.value)
    .slice(0, TOPICS_MAX);
  return [...named, { labels: { topic: OTHERS }, value: totalOf(all) - totalOf(named) }];
}

function totalOf(series: readonly Series<"topic">[]): number {
  return series.reduce((sum, { value }) => sum + value, 0);
}
