// The program of a load process: takes the role of its first argument, and answers its parent's calls.
import process from "node:process";
import { serveCalls } from "../load-process.ts";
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
serveCalls(roleName === "adder" ? adder(client) : await worker(client));
