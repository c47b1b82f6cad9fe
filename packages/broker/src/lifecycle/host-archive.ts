import { present } from "@stratalog/base";
import type { GroupCoordinators } from "@stratalog/coordinators";
import { GROUPS_TOPIC } from "@stratalog/groups";
import { BrokerArchive, type ReplicaRegistry } from "@stratalog/replicas";
import { WatchedClock } from "../clock/watched-clock.ts";
import { type JoinedDependencies, localBrokerOf } from "./broker-dependencies.ts";

/** Watches the broker's object store, if it has one. No request is made before the first second. */
export function hostArchive(
  deps: JoinedDependencies,
  groups: GroupCoordinators,
  replicas: () => ReplicaRegistry,
): BrokerArchive {
  const { environment, config, storage, stops, controller } = deps;
  const { fileSystem, clock, steadyTime } = environment;
  const archive = new BrokerArchive(localBrokerOf(deps), {
    clusterId: present(storage.directory.identity.clusterId, "the cluster's id"),
    configured: config.archive && storage.objects && { ...config.archive, store: storage.objects },
    incarnation: deps.peers.incarnation,
    electionMs: config.raft.electionMs,
    controller: controller.node.client,
    ledOffsets: () => groups.ledOffsets(),
    knownClocks: () => (clock instanceof WatchedClock ? clock.knownClocks() : undefined),
    progress: {
      groupsTopic: GROUPS_TOPIC,
      groupsIn: (partition) => groups.progressIn(partition),
      replica: (group) => replicas().runningReplica(group),
    },
    disk: { fileSystem, directory: config.dataDir, reserveBytes: config.storage.diskReserveBytes },
    clock,
    timers: steadyTime.timers,
    random: environment.random.fork("archive"),
    logger: environment.logger.child({ part: "archive" }),
  });
  archive.start();
  stops.add("archive", () => archive.stop());
  return archive;
}
