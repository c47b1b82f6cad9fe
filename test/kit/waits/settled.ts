import type { ProcessCluster } from "../clusters/process-cluster.ts";
import { eventually } from "./eventually.ts";

const FIGURE = /^stratalog_(log_end_offset|high_watermark)_sum (\d+)$/gm;

/** Waits until all brokers hold the same records, and all of them are committed. */
export async function settled(cluster: ProcessCluster): Promise<void> {
  const areEqual = async (): Promise<boolean> => {
    const pages = await Promise.all(cluster.brokers.map((broker) => broker.get("/metrics")));
    const figures = pages.flatMap((page) =>
      Array.from((page?.body ?? "").matchAll(FIGURE), (match) => match[2]),
    );
    const isWhole = figures.length === 2 * cluster.brokers.length;
    return isWhole && new Set(figures).size === 1;
  };
  await eventually("the replicas become equal", areEqual);
}
