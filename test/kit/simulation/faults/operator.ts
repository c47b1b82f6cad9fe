// An operator's calls during the faults. Any of them may be refused.
import { CodedError } from "@stratalog/base";
import { topicByName } from "@stratalog/metadata";
import { ANONYMOUS, type Services } from "@stratalog/services";
import { CALL } from "../changing-cluster.ts";
import { nameOf, type Place, type TopicPlan, type World } from "../runner/world.ts";

const INTERNAL_TOPICS = ["__transactions", "__groups"];
const REPLICATION_FACTOR = 3;

/** Makes a call at one broker, or at each until one takes it. */
export function operate(world: World, call: (services: Services) => unknown, only?: number): void {
  const serving = world.cluster.serving.filter(({ id }) => id === (only ?? id));
  const tryAll = async (): Promise<void> => {
    for (const { services, node, isReady } of serving) {
      if (services === undefined || !isReady || node.state !== "running") continue;
      try {
        await call(services);
        return;
      } catch (error) {
        if (!CodedError.is(error) || error.code === "INTERNAL") throw error;
        if (error.code !== "NOT_LEADER") return;
      }
    }
  };
  world.spawn(tryAll());
}

export function startScrub(world: World, broker: number): void {
  operate(world, ({ scrub }) => scrub.start(CALL), broker);
}

export function deleteTopic(world: World): void {
  for (const { name } of deletable(world, "topic")) {
    const offset = Number.MAX_SAFE_INTEGER;
    for (const place of world.places(name)) world.record({ type: "trimmed", ...place, offset });
    world.topics.delete(name);
    operate(world, ({ topics }) => topics.delete({ name }, CALL));
  }
}

/** Up to any offset, also into an open transaction, which must be refused. */
export function deleteRecords(world: World): void {
  const { dice } = world;
  const places = deletable(world, "records").flatMap(({ name }) => world.places(name));
  if (places.length === 0) return;
  deleteBelow(world, dice.pick(places), (end) =>
    Math.max(0, end - dice.below(dice.pick([4, end + 1]))),
  );
}

export function deleteBelow(world: World, place: Place, offsetOf: (end: number) => number): void {
  const { cluster, coverage, deletions } = world;
  operate(world, async ({ finder }) => {
    const replica = finder.find(place, "fetch", ANONYMOUS);
    const before = offsetOf(replica.highWatermark);
    const deletion: World["deletions"][number] = { ...place, offset: before };
    if (replica.isLeader) deletions.push(deletion);
    await replica.deleteRecords({ before, timeoutMs: 1_000 });
    deletion.doneMs = world.nowMs;
    cluster.note(`the records of ${nameOf(place)} below offset ${before} are deleted`);
    coverage.add("deleted records");
  });
}

export function movePartition(world: World): void {
  const { cluster, dice } = world;
  operate(world, ({ repairs, metadata }) => {
    const internal = INTERNAL_TOPICS.filter((name) => topicByName(metadata.image, name));
    const places = [...world.places(), ...internal.map((topic) => ({ topic, partition: 0 }))];
    const ids = cluster.machines.map(({ id }) => id);
    const takeOne = (): number[] => ids.splice(dice.below(ids.length), 1);
    const brokers = Array.from({ length: REPLICATION_FACTOR }, takeOne).flat();
    return repairs.move({ ...dice.pick(places), brokers, isDryRun: false }, CALL);
  });
}

function deletable({ plan }: World, what: TopicPlan["deletable"]): readonly TopicPlan[] {
  return plan.topics?.filter((topic) => topic.deletable === what) ?? [];
}
