import { ManualTime } from "@stratalog/base/testing";
import {
  NO_UUID,
  type ResponseOf,
  saslAuthenticateApi,
  saslHandshakeApi,
} from "@stratalog/kafka-protocol";
import { grantsOf, SecuredCluster } from "@stratalog/services/testing";
import { startKafkaPort } from "./running-kafka-port.ts";
import type { WireClient } from "./wire-client.ts";

type SaslAnswer = ResponseOf<typeof saslAuthenticateApi>;

/** How long a token of the fake issuer lasts from its use. */
export const ISSUED_MS = 50_000;

/** A port in `enforce` whose time a test moves. Its issuer takes a user's name for a token. */
export async function startSecuredKafkaPort(options: Parameters<typeof startKafkaPort>[0] = {}) {
  const time = new ManualTime();
  const port = await startKafkaPort({
    ...options,
    autoCreateTopics: true,
    time: { clock: time, timers: time },
    issuer: { verify: async (user) => ({ user, expiresMs: time.wallMs() + ISSUED_MS }) },
  });
  const secured = await SecuredCluster.of(port.cluster);
  /** Gives a user grants such as "read topic pay*", and connects as that user. */
  const connectAs = async (user: string, ...grants: readonly string[]): Promise<WireClient> => {
    await secured.user(user, { granted: grantsOf(...grants) });
    const client = await port.connect();
    await logInByToken(client, user);
    return client;
  };
  return { ...port, time, secured, connectAs };
}

export function sendSasl(client: WireClient, message: string): Promise<SaslAnswer> {
  return client.call(saslAuthenticateApi, 2, { authBytes: Buffer.from(message) });
}

export async function logInByToken(client: WireClient, token: string): Promise<SaslAnswer> {
  await client.call(saslHandshakeApi, 1, { mechanism: "OAUTHBEARER" });
  return await sendSasl(client, `n,,\u0001auth=Bearer ${token}\u0001\u0001`);
}

/** A request for the metadata of all topics, with the caller's operations. */
export const ALL_TOPICS = {
  topics: null,
  includeClusterAuthorizedOperations: true,
  includeTopicAuthorizedOperations: true,
};

/** A fetch from the start of partition 0 of "orders" that does not wait. */
export function fetchOfOrders(topicId = NO_UUID) {
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000_000 }];
  return { maxWaitMs: 0, minBytes: 1, topics: [{ topic: "orders", topicId, partitions }] };
}
