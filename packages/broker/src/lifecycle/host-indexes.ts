import type { IndexStatus } from "@stratalog/key-index";
import { ReplicaIndexes } from "@stratalog/replicas";
import type { JoinedDependencies } from "./broker-dependencies.ts";

/** Creates what all key indexes share. None of it runs until a topic has an index. */
export function hostIndexes(deps: JoinedDependencies): ReplicaIndexes {
  const { environment, config, stops, metrics, controller } = deps;
  const { fileSystem } = environment;
  const runs = environment.openRunMaker(fileSystem);
  const recoder = environment.openBatchRecoder();
  stops.add("index threads", async () => {
    await Promise.all([runs.stop?.(), recoder.stop()]);
  });
  const indexes = new ReplicaIndexes({
    fileSystem,
    dataDirectory: config.dataDir,
    makeRun: runs.makeRun,
    findRevisions: runs.findRevisions,
    limits: { cacheBytes: config.buffers.keyIndexBlockBytes, ...runs.limits },
    rowsMax: config.buffers.keyIndexRows,
    inflate: (batch) => recoder.recode(batch, Infinity),
    timers: environment.steadyTime.timers,
    random: environment.random.fork("indexes"),
    controller: controller.node.client,
    logger: environment.logger.child({ part: "indexes" }),
  });
  const sum = (of: (status: IndexStatus) => number) => (): number =>
    [...indexes.open].reduce((total, { status }) => total + (status ? of(status) : 0), 0);
  metrics.addGauge({
    name: "index_disk_bytes",
    help: "Disk space of this broker's indexes of keys and message ids.",
    read: sum(({ diskBytes }) => diskBytes),
  });
  metrics.addGauge({
    name: "index_memory_bytes",
    help: "Memory of this broker's indexes: their newest entries and their Bloom filters.",
    read: sum(({ memoryBytes }) => memoryBytes),
  });
  metrics.addGauge({
    name: "index_backlog_records",
    help: "Committed offsets that this broker has not indexed yet. High while an index is being built.",
    read: sum(({ highWatermark, indexedOffset }) => highWatermark - indexedOffset),
  });
  return indexes;
}
