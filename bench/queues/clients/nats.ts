import { setTimeout as delay } from "node:timers/promises";
import { AckPolicy, jetstream, jetstreamManager, RetentionPolicy } from "@nats-io/jetstream";
import { connect, type NatsConnection } from "@nats-io/transport-node";
import { type Document, QUEUE, type QueueClient, type Target } from "../queue-client.ts";

const PULL_JOBS = 1_000;
const REQUEST_MS_MAX = 60_000;
const FORMING_MS_MAX = 90_000;

/** Publishes to a stream and pulls from its consumer. The server takes no bulk, so adds overlap. */
export async function open({ ports }: Target): Promise<QueueClient> {
  const connection = await connectTo(ports[0]);
  const client = jetstream(connection, { timeout: REQUEST_MS_MAX });
  const manager = await client.jetstreamManager();
  const add = (job: Document): Promise<unknown> => client.publish(QUEUE, JSON.stringify(job));
  return {
    openBulksMax: 2,
    add,
    addBulk: (jobs) => Promise.all(jobs.map(add)),
    async work(handler) {
      const consumer = await client.consumers.get(QUEUE, QUEUE);
      await consumer.consume({
        max_messages: PULL_JOBS,
        callback(message) {
          handler(message.json());
          message.ack();
        },
      });
    },
    countLeft: async () => (await manager.streams.info(QUEUE)).state.messages,
  };
}

/**
 * Creates a work queue in files with three replicas, as soon as the servers have formed a cluster.
 * Resolves with the name of its leader.
 */
export async function createWorkQueue(port: number | undefined): Promise<string> {
  const deadlineMs = performance.now() + FORMING_MS_MAX;
  const connection = await connectTo(port);
  const { streams, consumers } = await jetstreamManager(connection, { checkAPI: false });
  const stream = { subjects: [QUEUE], retention: RetentionPolicy.Workqueue, num_replicas: 3 };
  const consumer = { ack_policy: AckPolicy.Explicit, max_ack_pending: 10 * PULL_JOBS };
  try {
    for (;;) {
      try {
        const { cluster } = await streams.add({ name: QUEUE, ...stream });
        await consumers.add(QUEUE, { durable_name: QUEUE, ...consumer });
        return cluster?.leader ?? "";
      } catch (error) {
        if (performance.now() > deadlineMs) throw error;
        await delay(500);
      }
    }
  } finally {
    await connection.close();
  }
}

function connectTo(port: number | undefined): Promise<NatsConnection> {
  return connect({ servers: `127.0.0.1:${port}`, ignoreClusterUpdates: true });
}
