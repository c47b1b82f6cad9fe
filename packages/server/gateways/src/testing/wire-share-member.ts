import { present } from "@stratalog/base";
import {
  type RequestTo,
  type ResponseOf,
  shareAcknowledgeApi,
  shareFetchApi,
  shareGroupHeartbeatApi,
} from "@stratalog/kafka-protocol";
import { topicByName } from "@stratalog/metadata";
import { BatchBuilder } from "@stratalog/record-batch";
import type { RunningKafkaPort } from "./running-kafka-port.ts";
import type { WireClient } from "./wire-client.ts";

export const SHARE_GROUP = "workers";
export const [GAP, ACCEPT, RELEASE, REJECT, RENEW] = [0, 1, 2, 3, 4];

/** The first and last offset, then one type of acknowledgement for all or one for each. */
export type Acknowledged = readonly [first: number, last: number, ...types: number[]];

type Heartbeat = ResponseOf<typeof shareGroupHeartbeatApi>;
type Fetch = ResponseOf<typeof shareFetchApi>;

interface Fetched extends Fetch {
  readonly partition: Fetch["responses"][number]["partitions"][number] | undefined;
  /** The first offset, the last offset and the delivery count of each of its ranges. */
  readonly acquired: readonly (readonly number[])[] | undefined;
}

/** Appends one batch to partition 0 of "orders", with a record for each set of headers. */
export async function addJobs(
  { cluster }: RunningKafkaPort,
  ...jobs: readonly Readonly<Record<string, string>>[]
): Promise<void> {
  const builder = new BatchBuilder();
  for (const job of jobs) {
    const headers = Object.entries(job).map(([key, text]) => ({ key, value: Buffer.from(text) }));
    builder.append({ key: null, value: Buffer.from("job"), timestampMs: 1, headers });
  }
  const { replica } = cluster.harness("orders", 0);
  await replica.produce({ batch: builder.build(), acks: "all", timeoutMs: 1_000 });
}

/** A member of a share group that reads partition 0 of a topic, one request at a time. */
export class WireShareMember {
  readonly topicId: string;
  client: WireClient;
  sessionEpoch = 0;
  readonly #name: { readonly groupId: string; readonly memberId: string };
  #memberEpoch = 0;

  constructor(
    { cluster }: RunningKafkaPort,
    client: WireClient,
    memberId = "ann",
    topic = "orders",
  ) {
    this.topicId = present(topicByName(cluster.image, topic), topic).topicId;
    this.client = client;
    this.#name = { groupId: SHARE_GROUP, memberId };
  }

  async heartbeat(
    fields: Partial<RequestTo<typeof shareGroupHeartbeatApi>> = {},
  ): Promise<Heartbeat> {
    const request = { ...this.#name, memberEpoch: this.#memberEpoch, ...fields };
    const answer = await this.client.call(shareGroupHeartbeatApi, 1, request);
    if (answer.errorCode === 0) this.#memberEpoch = answer.memberEpoch;
    return answer;
  }

  join(...topics: readonly string[]): Promise<Heartbeat> {
    return this.heartbeat({ subscribedTopicNames: topics.length > 0 ? topics : ["orders"] });
  }

  async fetch(
    fields: Partial<RequestTo<typeof shareFetchApi>> = {},
    ...acknowledged: readonly Acknowledged[]
  ): Promise<Fetched> {
    const limits = { maxWaitMs: 10_000, minBytes: 1, maxRecords: 100, batchSize: 100 };
    const request = { ...this.#request(acknowledged), ...limits, forgottenTopicsData: [] };
    const answer = await this.client.call(shareFetchApi, 2, { ...request, ...fields });
    const partition = answer.responses[0]?.partitions[0];
    const acquired = partition?.acquiredRecords.map((range) => Object.values(range));
    return { ...answer, partition, acquired };
  }

  /** Resolves with the error code of the request, or else of the partition. */
  async acknowledge(...acknowledged: readonly Acknowledged[]): Promise<number | undefined> {
    const answer = await this.client.call(shareAcknowledgeApi, 2, this.#request(acknowledged));
    return answer.errorCode || answer.responses[0]?.partitions[0]?.errorCode;
  }

  #request(acknowledged: readonly Acknowledged[]) {
    const acknowledgementBatches = acknowledged.map(([firstOffset, lastOffset, ...types]) => {
      return { firstOffset, lastOffset, acknowledgeTypes: types };
    });
    const partitions = [{ partitionIndex: 0, acknowledgementBatches }];
    const topics = [{ topicId: this.topicId, partitions }];
    return { ...this.#name, shareSessionEpoch: this.sessionEpoch++, topics };
  }
}
