import type { QueueClient, Target } from "./queue-client.ts";

const CLIENTS: Record<Target["kind"], () => Promise<{ open(to: Target): Promise<QueueClient> }>> = {
  stratalog: () => import("./clients/stratalog.ts"),
  bullmq: () => import("./clients/bullmq.ts"),
  nats: () => import("./clients/nats.ts"),
};

/** Connects to a target's queue, and loads no other side's library. */
export async function openClient(target: Target): Promise<QueueClient> {
  return await (await CLIENTS[target.kind]()).open(target);
}
