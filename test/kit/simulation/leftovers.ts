import { brokerId } from "@stratalog/base";
import { allGroups, brokerStateOf, isRetiredReplica, replicaOn } from "@stratalog/metadata";
import { parseSetAsideName } from "../../../packages/log/log-store/src/core/file-names.ts";
import type { ChangingCluster } from "./changing-cluster.ts";
import { DATA_DIRECTORY } from "./simulated-machine.ts";

/**
 * What keeps a cluster from being whole: changes that have not settled, replicas that do not run,
 * brokers that are still leaving, and files that the metadata does not name.
 */
export function leftovers(cluster: ChangingCluster): readonly string[] {
  const serving = cluster.serving.map(({ id }) => brokerId(id));
  if (serving.length === 0) return ["no broker serves"];
  const { image } = cluster;
  const groups = allGroups(image);
  const mostVoters = Math.min(image.brokers.size, Math.max(3, cluster.founderCount));
  const voterCount = [5, 3].find((count) => count <= mostVoters) ?? 1;
  const found: string[] = [];
  for (const { name, topic, set } of groups) {
    const running = set.replicas.filter(
      (replica) => serving.includes(replica.brokerId) && !isRetiredReplica(image, replica),
    );
    const factor = topic?.replicationFactor ?? voterCount;
    if (set.wanted !== undefined) found.push(`${name} has not settled`);
    else if (running.length !== factor || set.replicas.length !== factor)
      found.push(`${name} runs ${running.length} of ${factor} replicas`);
    if (topic?.growsWithCluster === true && !topic.deletion && image.brokers.size >= 3)
      found.push(`${name} has not grown`);
  }
  for (const id of image.brokers.keys()) {
    if (brokerStateOf(image, id).status === "leaving") found.push(`broker ${id} is leaving`);
  }
  if (found.length > 0) return found;
  for (const id of serving) {
    const named = groups.map(({ group, set }) => `${group}-${replicaOn(set, id)?.replicaEpoch}`);
    const { node, aheadMs } = cluster.machine(id);
    for (const path of cluster.diskOf(id).fileSystem.files().keys()) {
      const [, folder] = new RegExp(`^${DATA_DIRECTORY}/\\w+/(\\d+-[^/]+)/`).exec(path) ?? [];
      // Files that were set aside while the clock was ahead stay until it reaches that time again.
      const setAsideMs = parseSetAsideName(folder ?? "")?.setAsideMs ?? -Infinity;
      if (setAsideMs > node.clock.wallMs() + aheadMs) continue;
      // What a recovery keeps is for the operator to delete.
      if (folder?.endsWith(".kept") === false && !named.includes(folder))
        found.push(`broker ${id} has ${path}`);
    }
  }
  return found;
}
