import { setTimeout as delay } from "node:timers/promises";
import { connect } from "@stratalog/client";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import type { Figure } from "../report/figure.ts";
import { costFigure, costOf, idlePercent } from "./cost.ts";

/** Long enough for a checkpoint, which syncs the new segments, to begin and end. */
const SETTLE_MS = 35_000;
const IDLE_MS = 10_000;

/** Makes one topic on fresh brokers, sends a record to each partition, and lets them rest. */
export async function* creationFigures(
  cluster: ProcessCluster,
  partitions: number,
): AsyncIterable<Figure> {
  await using client = connect({ brokers: cluster.addresses });
  await using producer = client.producer();
  const create = (name: string) =>
    costOf(cluster, () => client.admin().createTopic({ name, partitions }));
  const perReplica = (name: string, cpuSeconds: number): Figure =>
    costFigure(name, (1000 * cpuSeconds) / (3 * partitions), "CPU ms/replica");
  // A new broker fills its first files of the write-ahead log.
  await delay(IDLE_MS);
  const emptyPercent = await idlePercent(cluster, IDLE_MS);
  const made = await create("first");
  yield costFigure("create, until all have leaders", made.seconds, "s");
  yield perReplica("create, until all have leaders", made.cpuSeconds);
  const records = Array.from({ length: partitions }, (_, partition) => ({ partition, value: "x" }));
  const sent = await costOf(cluster, () => producer.sendBatch({ topic: "first", records }));
  yield costFigure("a first record to each", sent.seconds, "s");
  const settled = await costOf(cluster, () => delay(SETTLE_MS));
  const laterSeconds = settled.cpuSeconds - (settled.seconds * emptyPercent) / 100;
  yield perReplica(
    "create, record and checkpoint",
    made.cpuSeconds + sent.cpuSeconds + laterSeconds,
  );
  await producer.sendBatch({ topic: "first", records });
  await delay(IDLE_MS);
  const percent = await idlePercent(cluster, IDLE_MS);
  yield costFigure("idle, 10 to 20 s after a record to each", percent, "% of a core");
  await delay(4 * IDLE_MS);
  const latePercent = await idlePercent(cluster, IDLE_MS);
  yield costFigure("idle, 60 to 70 s after a record to each", latePercent, "% of a core");
  // Fresh brokers are no baseline: their code is not compiled yet.
  await client.admin().deleteTopic("first", { now: true });
  await delay(2 * IDLE_MS);
  const basePercent = await idlePercent(cluster, IDLE_MS);
  yield costFigure("idle, after the topic is deleted", basePercent, "% of a core");
  yield perReplica("create a second such topic", (await create("second")).cpuSeconds);
}
