// Work that stays open until a broker ends it. The promises in the lists resolve at that end.
import assert from "node:assert/strict";
import type { Stratalog } from "@stratalog/client";
import {
  consumerGroupHeartbeatApi,
  fetchApi,
  joinGroupApi,
  listGroupsApi,
} from "@stratalog/kafka-protocol";
import type { Visitor } from "../../test/kit/access-matrix/visitor.ts";

/** An empty topic with three partitions. */
export const TOPIC = "orders";
const PARTITIONS = [0, 1, 2];
const PATIENCE_MS = 60_000;

type Ends = readonly Promise<unknown>[];

/** A member, and a consumer of each partition. */
export function sdkConsumers(client: Stratalog, group: string): Ends {
  const consumers = [
    client.consumer({ group, topics: [TOPIC], sessionTimeoutMs: PATIENCE_MS }),
    ...PARTITIONS.map((partition) =>
      client.consumer({ assign: [{ topic: TOPIC, partition, offset: 0n }] }),
    ),
  ];
  return consumers.map((consumer) =>
    assert.rejects(consumer.run({ handler: () => {} }), {
      code: /ACCESS_DENIED|AUTHENTICATION_FAILED/,
    }),
  );
}

/** A member of each of Kafka's two protocols. They send no heartbeat that could be refused. */
export async function kafkaMembers(
  visitors: readonly Visitor[],
  groups: Readonly<Record<"classic" | "consumer", string>>,
): Promise<void> {
  const timeouts = { sessionTimeoutMs: PATIENCE_MS, rebalanceTimeoutMs: PATIENCE_MS };
  const protocols = [{ name: "range", metadata: new Uint8Array(0) }];
  // Only a group's coordinator accepts the join.
  for (const visitor of visitors) {
    await visitor.kafka(joinGroupApi, 3, {
      ...timeouts,
      groupId: groups.classic,
      memberId: "",
      protocolType: "lab",
      protocols,
    });
    await visitor.kafka(consumerGroupHeartbeatApi, 1, {
      ...timeouts,
      groupId: groups.consumer,
      memberId: "member",
      memberEpoch: 0,
      subscribedTopicNames: [TOPIC],
      topicPartitions: [],
    });
  }
}

/** A fetch that waits at the leader of each partition. */
export async function kafkaFetches(visitAll: () => readonly Visitor[]): Promise<Ends> {
  const ends: Promise<unknown>[] = [];
  for (const partition of PARTITIONS) {
    const topics = [
      { topic: TOPIC, partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1_000 }] },
    ];
    for (const visitor of visitAll()) {
      const errorOfFetch = async (maxWaitMs: number): Promise<string> =>
        (await visitor.kafka(fetchApi, 12, { maxWaitMs, minBytes: 1, topics })).errors.join();
      if ((await errorOfFetch(0)) !== "") continue;
      ends.push(
        errorOfFetch(PATIENCE_MS).then((error) =>
          assert.match(error, /CLOSED|AUTHORIZATION_FAILED/),
        ),
      );
    }
  }
  assert.equal(ends.length, PARTITIONS.length);
  return ends;
}

/** For each visitor a connection of each protocol, and a silent stream for producing. */
export async function idleConnections(visitors: readonly Visitor[]): Promise<Ends> {
  for (const visitor of visitors) await visitor.kafka(listGroupsApi, 0, {});
  return visitors.flatMap((visitor) => [
    visitor.grpc("ProduceService", "produceStream", []),
    visitor.closed(),
  ]);
}
