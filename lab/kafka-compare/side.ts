import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import {
  type Api,
  createTopicsApi,
  deleteTopicsApi,
  endTxnApi,
  findCoordinatorApi,
  initProducerIdApi,
  KAFKA_ERRORS,
  metadataApi,
  NO_UUID,
  type RequestTo,
  type ResponseOf,
  saslAuthenticateApi,
  saslHandshakeApi,
} from "@stratalog/kafka-protocol";
import { WireClient } from "@stratalog/gateways/testing";

/** Topics that every side has: two partitions each. */
export const TOPICS = {
  filled: "compare-filled",
  empty: "compare-empty",
  transactional: "compare-transactional",
} as const;

/** The id of the one transactional producer. */
export const TRANSACTIONAL_ID = "compare-producer";

const LEADERS_MS_MAX = 30_000;
const POLL_MS = 100;

/** One of the two systems: a connection to it, and what the questions need to know of it. */
export class Side implements Disposable {
  readonly name: string;
  readonly #port: number;
  #client: WireClient;
  #token: string | undefined;
  /** Ids of the topics by name. */
  readonly topicIds = new Map<string, string>();
  /** What the last InitProducerId or EndTxn for {@link TRANSACTIONAL_ID} has answered. */
  producer = { producerId: -1, producerEpoch: -1 };

  private constructor(name: string, port: number, client: WireClient) {
    this.name = name;
    this.#port = port;
    this.#client = client;
  }

  /** Connects to `HOST:PORT` and replaces the topics. */
  static async open(name: string, address: string): Promise<Side> {
    const port = Number(address.split(":").at(-1));
    const side = new Side(name, port, await WireClient.connect(port));
    const names = Object.values(TOPICS);
    await side.#client.call(deleteTopicsApi, 1, { topicNames: names, timeoutMs: 10_000 });
    const topics = names.map((topic) => {
      return { name: topic, numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] };
    });
    const created = await side.#client.call(createTopicsApi, 7, { topics });
    const failed = created.topics.find(({ errorCode }) => errorCode !== KAFKA_ERRORS.NONE);
    if (failed !== undefined) {
      throw new Error(`${name}: ${failed.name} could not be created: error ${failed.errorCode}`);
    }
    await side.#awaitLeaders();
    await side.#awaitCoordinators();
    // Stratalog doubts a transaction's requests on a connection older than its coordinator.
    await side.reconnect();
    return side;
  }

  get client(): WireClient {
    return this.#client;
  }

  topicId(name: string): string {
    return this.topicIds.get(name) ?? randomUUID();
  }

  /** Takes from an answer what later questions need. */
  learn(api: Api, request: unknown, answer: unknown): void {
    if (api !== initProducerIdApi && api !== endTxnApi) return;
    const { transactionalId } = request as RequestTo<typeof initProducerIdApi>;
    const { errorCode, producerId, producerEpoch } = answer as ResponseOf<typeof initProducerIdApi>;
    if (transactionalId !== TRANSACTIONAL_ID || errorCode !== KAFKA_ERRORS.NONE) return;
    if (producerId !== -1) this.producer = { producerId, producerEpoch };
  }

  /** Opens the connection again after an answer that closed it. */
  async reconnect(): Promise<void> {
    this.#client[Symbol.dispose]();
    this.#client = await WireClient.connect(this.#port);
    if (this.#token === undefined) return;
    await this.#client.call(saslHandshakeApi, 1, { mechanism: "OAUTHBEARER" });
    const authBytes = Buffer.from(`n,,\u0001auth=Bearer ${this.#token}\u0001\u0001`);
    await this.#client.call(saslAuthenticateApi, 2, { authBytes });
  }

  /** Asks all later questions as the token's user. */
  logIn(token: string): Promise<void> {
    this.#token = token;
    return this.reconnect();
  }

  [Symbol.dispose](): void {
    this.#client[Symbol.dispose]();
  }

  /** A new cluster first creates the topics in which it keeps groups and producers. */
  async #awaitCoordinators(): Promise<void> {
    const untilMs = Date.now() + LEADERS_MS_MAX;
    for (;;) {
      const group = await this.#client.call(findCoordinatorApi, 2, { key: "compare" });
      await this.#client.call(findCoordinatorApi, 2, { key: TRANSACTIONAL_ID, keyType: 1 });
      const producer = await this.#client.call(initProducerIdApi, 1, {
        transactionalId: TRANSACTIONAL_ID,
        transactionTimeoutMs: 60_000,
      });
      if (group.errorCode === 0 && producer.errorCode === 0) return;
      if (Date.now() > untilMs) throw new Error(`${this.name}: there is no coordinator`);
      await delay(POLL_MS);
    }
  }

  async #awaitLeaders(): Promise<void> {
    const topics = Object.values(TOPICS).map((name) => ({ name, topicId: NO_UUID }));
    const untilMs = Date.now() + LEADERS_MS_MAX;
    for (;;) {
      const answer = await this.#client.call(metadataApi, 11, {
        topics,
        includeClusterAuthorizedOperations: false,
        includeTopicAuthorizedOperations: false,
      });
      const partitions = answer.topics.flatMap((topic) => topic.partitions);
      if (
        partitions.length === 2 * topics.length &&
        partitions.every(({ leaderId }) => leaderId >= 0)
      ) {
        for (const { name, topicId } of answer.topics) this.topicIds.set(name ?? "", topicId);
        return;
      }
      if (Date.now() > untilMs) throw new Error(`${this.name}: the topics have no leaders`);
      await delay(POLL_MS);
    }
  }
}
