import { setTimeout as delay } from "node:timers/promises";
import { present, type Random } from "@stratalog/base";
import type { Admin } from "@stratalog/client";
import { crashFor } from "../../test/kit/faults/broker-faults.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";

/** A partition with three replicas in a cluster of four brokers. */
export interface FaultTarget {
  readonly cluster: ProcessCluster;
  readonly admin: Admin;
  readonly random: Random;
  readonly topic: string;
  readonly partition: number;
}

const DOWN_MS_MAX = 2_000;
const COPY_MS = 500;

async function described({ admin, topic, partition }: FaultTarget) {
  return present((await admin.describeTopic(topic)).partitions[partition], "the partition exists");
}

function crash({ cluster, random }: FaultTarget, ids: readonly number[]): Promise<void> {
  return crashFor(random.below(DOWN_MS_MAX), ...ids.map((id) => cluster.broker(id)));
}

/** Makes the broker without a replica the preferred leader, so that readers see its copy. */
async function move(target: FaultTarget, crashes: boolean): Promise<void> {
  const { cluster, admin, random, topic, partition } = target;
  const { replicas } = await described(target);
  const free = cluster.brokers.map(({ plan }) => plan.id).filter((id) => !replicas.includes(id));
  const brokers = [...free, ...replicas.slice(0, -1)];
  await admin.movePartition({ topic, partition, brokers });
  if (crashes) {
    await delay(random.below(COPY_MS));
    await crash(target, [brokers[random.below(2)] ?? 1]);
  }
  await eventually("the move is done", async () => {
    const now = await described(target);
    return now.move === undefined && now.replicas.join() === brokers.join();
  });
}

/** Each fault ends with all brokers running. */
export const FAULTS: Readonly<Record<string, (target: FaultTarget) => Promise<void>>> = {
  "kill -9 of a leader": async (target) => crash(target, [(await described(target)).leader ?? 1]),
  "new replica": (target) => move(target, false),
  "kill -9 of a follower": async (target) => {
    const { replicas, leader } = await described(target);
    await crash(target, replicas.filter((id) => id !== leader).slice(0, 1));
  },
  "new replica and kill -9": (target) => move(target, true),
  "kill -9 of all replicas": async (target) => crash(target, (await described(target)).replicas),
};
