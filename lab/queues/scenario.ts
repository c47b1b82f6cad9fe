import { present, type Random } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import type { BrokerProcess } from "../../test/kit/clusters/broker-process.ts";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";

/** Four brokers that run, and a client of them. */
export interface Stage {
  readonly cluster: ProcessCluster;
  readonly client: Stratalog;
  readonly jobCount: number;
  readonly random: Random;
  readonly say: (text: string) => void;
}

/** One part of the program. `run` rejects when a claim does not hold. */
export interface Scenario {
  readonly jobCount: number;
  run(stage: Stage): Promise<void>;
}

type Brokers = Pick<Stage, "cluster" | "client">;

const BULK_JOBS = 5_000;

/** Waits until a running broker leads the partition. */
export async function leaderOf(
  stage: Brokers,
  topic: string,
  partition = 0,
): Promise<BrokerProcess> {
  let leader: BrokerProcess | undefined;
  await eventually(`${topic} has a leader`, async () => {
    const id = (await stage.client.admin().describeTopic(topic)).partitions[partition]?.leader;
    leader = id === undefined ? undefined : stage.cluster.broker(id);
    return leader?.isRunning === true;
  });
  return present(leader, "a leader");
}

/** Gives a partition a new replica, and waits until that one leads. */
export async function moveLeader(
  { cluster, client }: Brokers,
  { topic, partition }: { readonly topic: string; readonly partition: number },
  meanwhile?: () => Promise<void>,
): Promise<void> {
  const admin = client.admin();
  const described = async () =>
    present((await admin.describeTopic(topic)).partitions[partition], "the partition");
  const { replicas } = await described();
  const free = cluster.brokers.map(({ plan }) => plan.id).filter((id) => !replicas.includes(id));
  await admin.movePartition({ topic, partition, brokers: [...free, ...replicas.slice(1)] });
  await meanwhile?.();
  await eventually("the new replica leads", async () => {
    const { move, leader } = await described();
    return move === undefined && leader === free[0];
  });
}

/** Calls `add` with the numbers below `count`, ascending, some thousands at a time. */
export async function inBulks(count: number, add: (numbers: number[]) => Promise<unknown>) {
  for (let first = 0; first < count; first += BULK_JOBS) {
    await add(Array.from({ length: Math.min(BULK_JOBS, count - first) }, (_, at) => first + at));
  }
}
