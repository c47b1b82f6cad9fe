import type { GroupNumber } from "@stratalog/base";
import { placedReplicas } from "@stratalog/metadata";
import { type LogCopier, logCopier, ReplicaCopies, type RunningReplica } from "@stratalog/replicas";
import type { JoinedDependencies } from "./broker-dependencies.ts";

/**
 * Sets up the copying of logs for new replicas, with its metrics. The result fetches logs from
 * other brokers; their requests for this broker's logs are served from now on too.
 */
export function openCopies(
  deps: JoinedDependencies,
  runningReplica: (group: GroupNumber) => RunningReplica | undefined,
): LogCopier {
  const { environment, config, storage, peers, controller, metrics, stops } = deps;
  const copies = new ReplicaCopies({
    calls: peers.hub.calls,
    memory: peers.hub.link.copyMemory,
    logs: storage.logs,
    time: environment.steadyTime,
    logger: environment.logger.child({ part: "copy" }),
    limitBytesPerSecond: config.repair.bytesPerSecond,
    isMember: (broker) => controller.node.view.image.brokers.has(broker),
    runningReplica,
    placedReplicas: (group) => {
      const partition = runningReplica(group)?.wanted.partition;
      return partition === undefined ? [] : placedReplicas(partition);
    },
  });
  stops.add("copies", () => copies.stop());
  metrics.addLabelledCounter({
    name: "repair_bytes",
    help: "Bytes of segments copied for new replicas, to this broker (in) or from it (out).",
    labels: ["direction"],
    read: () =>
      Object.entries(copies.bytes).map(([direction, value]) => ({ labels: { direction }, value })),
  });
  metrics.addLabelledCounter({
    name: "repair_throttled_seconds",
    help: "Time that incoming copies have spent throttled, by cause: producers, disk, loop or limit.",
    labels: ["by"],
    read: () =>
      Object.entries(copies.throttledMs).map(([by, ms]) => ({ labels: { by }, value: ms / 1_000 })),
  });
  return logCopier(copies, controller.node.view);
}
