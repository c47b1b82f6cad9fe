import type { Workload } from "../../runner/simulation.ts";
import { nameOf, type World } from "../../runner/world.ts";
import type { SharedTopic } from "../shared-topic.ts";

/** Deletes all records after the other workloads' checks. Their files must leave every disk. */
export const emptying: Workload<SharedTopic> = {
  // The window of message ids refuses the deletion of its records.
  canUse: (topic) => topic.has("retention") && !topic.has("message ids"),
  open: (simulation, topics) => {
    const { world, ending } = simulation;
    const admin = simulation.process("emptier").sdk().admin();
    return {
      check: async () => {
        for (const { name, protection } of topics) {
          await ending.reach(async () => {
            if (protection !== "none") await admin.alterConfig(name, { deletionProtection: false });
            await admin.deleteRecords(name, { before: "latest" });
            return notFreed(world, name);
          });
          world.coverage.add("emptied topic");
        }
      },
    };
  },
};

function notFreed(world: World, topic: string): readonly string[] {
  const { cluster } = world;
  const replicas = world
    .places(topic)
    .flatMap((each) => [...cluster.replicasOf(nameOf(each)).values()]);
  return replicas.flatMap(({ id, log }) => {
    const folder = `/groups/${log.descriptor.group}-${log.descriptor.replicaEpoch}/`;
    const paths = [...cluster.diskOf(id).fileSystem.files().keys()];
    const files = paths.filter((path) => path.includes(folder) && path.endsWith(".seg"));
    const withoutRecords = log.segments().filter((each) => each.baseOffset === each.nextOffset);
    return files.length > withoutRecords.length ? `broker ${id} still has ${files.join(", ")}` : [];
  });
}
