import type { Cluster } from "../connection/cluster.ts";
import { type EntitySnapshot, showsOtherFold } from "./core/entity-snapshot.ts";
import { firstSnapshots } from "./snapshot-owners.ts";

/** A program may make a stream object for each request, so a client looks once for each fold. */
const answersByCluster = new WeakMap<Cluster, Map<string, Promise<boolean>>>();

/** Whether a topic's first snapshots show that the version of `own` has had another fold's text. */
export async function hasOtherFolds(
  cluster: Cluster,
  topic: string,
  own: EntitySnapshot,
): Promise<boolean> {
  const look = async (): Promise<boolean> => {
    const found = (await firstSnapshots(cluster, topic)) ?? [];
    return found.some((stored) => showsOtherFold(stored, own));
  };
  const answers = answersByCluster.getOrInsert(cluster, new Map());
  const name = [topic, own.history.origin, own.version, own.fold].join(" ");
  return await answers.getOrInsertComputed(name, look).catch((error: unknown) => {
    answers.delete(name);
    throw error;
  });
}
