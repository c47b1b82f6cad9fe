import { groupNumber } from "@stratalog/base";
import type { Eraser } from "@stratalog/partition";
import { OverdueErasures, type ReplicaRegistry } from "@stratalog/replicas";
import type { JoinedDependencies } from "./broker-dependencies.ts";

/** Adds the metrics of erasure. Returns a function that gives its warnings for the cluster's health. */
export function watchErasures(
  { metrics, controller, brokerId }: JoinedDependencies,
  eraser: Eraser,
  replicas: Pick<ReplicaRegistry, "runningReplica">,
): () => readonly string[] {
  const overdue = new OverdueErasures(
    eraser,
    (group) => replicas.runningReplica(groupNumber(group))?.replica.archive?.erasureOwedMs,
  );
  metrics.addGauge({
    name: "erasure_pending_logs",
    help: "Logs on this broker with an erasure that is not carried out yet.",
    read: () => [...eraser.replicas.values()].filter((one) => eraser.pendingOf(one)).length,
  });
  metrics.addGauge({
    name: "erasure_overdue_logs",
    help: "Logs on this broker with an erasure that has missed its topic's erasure.ms.",
    read: () => overdue.reasons.size,
  });
  metrics.addCounter({
    name: "erasure_passes",
    help: "Completed passes that removed erased records from a log's segments.",
    read: () => eraser.counts.passes,
  });
  return () => overdue.warnings(controller.node.view.image, brokerId);
}
