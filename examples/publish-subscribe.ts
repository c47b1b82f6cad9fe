import type { Stratalog } from "@stratalog/client";

/**
 * Subscribes to a topic until the client is closed. Each subscriber name is a separate consumer
 * group, so every subscriber receives every record at its own pace.
 */
export async function subscribe(
  log: Stratalog,
  subscriber: { readonly name: string; readonly from?: "earliest" | "latest" },
  onNews: (news: string, signal: AbortSignal) => Promise<void> | void,
): Promise<void> {
  const { name, from = "earliest" } = subscriber;
  await using consumer = log.consumer({ group: name, topics: ["news"], from });
  await consumer.run({
    handler: (record, { signal }) => onNews(record.text() ?? "", signal),
  });
}
