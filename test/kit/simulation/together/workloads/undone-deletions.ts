import type { Admin } from "@stratalog/client";
import { type ClientProcess, expectedCode } from "../../runner/client-process.ts";
import type { Workload } from "../../runner/simulation.ts";
import type { SharedTopic } from "../shared-topic.ts";

export const UNDONE_DELETIONS_COVERED = ["undone deletion"];

/** The shortest time leaves some brokers and clients unaware of the deletion. */
const ABSENCES_MS = [0, 50, 400, 1_500];
const RETRY_MS = 100;

/**
 * An operator deletes topics that are in use, and restores them. It has no rule of its own: those
 * of the other workloads must hold as if the topic had only been unavailable.
 */
export const undoneDeletions: Workload<SharedTopic> = {
  // The simulated deadlines of erasures are so short that a deleted topic would be purged to keep them.
  canUse: (topic) => topic.protection === "none" && !topic.has("erasure"),
  open: (simulation, topics) => {
    const { world } = simulation;
    const process = simulation.process("deleter");
    const admin = process.sdk().admin();
    const deleted = (): readonly string[] =>
      world.cluster.serving.length === 0
        ? []
        : topics.flatMap(({ name }) => (world.cluster.image.topicIds.has(name) ? [] : name));
    const operate = async ({ name, later }: SharedTopic): Promise<void> => {
      for (let nextMs = world.nowMs + world.dice.below(1_500); ; await process.sleep(RETRY_MS)) {
        // Creating a queue would create the missing topic again.
        if (world.isStormy && world.nowMs >= nextMs && !later.has("queue")) {
          await attempt(process, `the deletion of ${name}`, () => admin.deleteTopic(name));
          await process.sleep(world.dice.pick(ABSENCES_MS));
          nextMs = world.nowMs + 500 + world.dice.below(2_000);
        }
        // A deletion whose call has failed may take effect at any later time.
        if (deleted().includes(name)) await restore(process, admin, name);
      }
    };
    return {
      start: () => topics.forEach((topic) => world.spawn(operate(topic))),
      behind: () => deleted().map((name) => `${name} is not restored`),
    };
  },
};

async function restore(process: ClientProcess, admin: Admin, name: string): Promise<void> {
  await attempt(process, `the restore of ${name}`, async () => {
    await admin.undeleteTopic({ name });
    process.world.coverage.add("undone deletion");
  });
}

async function attempt(
  { world: { cluster } }: ClientProcess,
  what: string,
  call: () => Promise<unknown>,
): Promise<void> {
  cluster.note(`${what} begins`);
  try {
    await call();
    cluster.note(`${what} is done`);
  } catch (error) {
    cluster.note(`${what} fails with ${expectedCode(error)}: ${String(error)}`);
  }
}
