// The program of a load process: takes the role of its first argument, and answers its parent's calls.
import process from "node:process";
import type { QueueClient, Target } from "./queue-client.ts";
import { adder, worker } from "./roles.ts";

/** A process loads one library only. */
const CLIENTS: Record<Target["kind"], () => Promise<{ open(to: Target): Promise<QueueClient> }>> = {
  stratalog: () => import("./clients/stratalog.ts"),
  bullmq: () => import("./clients/bullmq.ts"),
  nats: () => import("./clients/nats.ts"),
};

const [roleName, json = ""] = process.argv.slice(2);
const target = JSON.parse(json) as Target;
const client = await (await CLIENTS[target.kind]()).open(target);
const role = roleName === "adder" ? adder(client) : await worker(client);

process.on("message", ({ name, args }: { name: keyof typeof role; args: unknown[] }) => {
  const method: (...args: unknown[]) => unknown = role[name];
  void Promise.resolve(method(...args)).then((result) => process.send?.({ result }));
});
process.on("disconnect", () => process.exit());
process.send?.({});
