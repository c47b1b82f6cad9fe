import { present } from "@stratalog/base";
import type { BrokerProcess } from "../../test/kit/clusters/broker-process.ts";
import { footprintOf } from "../../test/kit/observers/footprint.ts";
import { eventually } from "../../test/kit/waits/eventually.ts";
import type { Stage } from "./scenario.ts";

async function heldMB(broker: BrokerProcess): Promise<number> {
  const { heapBytes, bufferBytes } = await footprintOf(broker);
  return (heapBytes + bufferBytes) / 1e6;
}

/** Weighs the replicas' brokers, the leader first, once all are in sync. */
export async function weigh(
  { cluster, client }: Stage,
  topic: string,
): Promise<Map<number, number>> {
  await eventually("all replicas are in sync", async () => {
    const { underReplicatedCount, leaderlessCount } = await client.admin().describeReplication();
    return underReplicatedCount + leaderlessCount === 0;
  });
  const { partitions } = await client.admin().describeTopic(topic);
  const { replicas, leader } = present(partitions[0], "the partition");
  const ids = replicas.toSorted((a, b) => Number(b === leader) - Number(a === leader));
  const weighed = ids.map(async (id) => [id, await heldMB(cluster.broker(id))] as const);
  return new Map(await Promise.all(weighed));
}
