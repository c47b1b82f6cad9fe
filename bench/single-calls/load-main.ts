// The program of the client's process. Its argument names the servers.
import process from "node:process";
import { serveCalls } from "../load-process.ts";
import { openClient } from "../queues/open-client.ts";
import type { Target } from "../queues/queue-client.ts";
import { callerOf } from "./caller.ts";
import { logCalls } from "./log-calls.ts";

const target = JSON.parse(process.argv[2] ?? "") as Target;
const calls = target.kind === "stratalog" ? await logCalls(target) : {};
serveCalls(await callerOf(await openClient(target), calls));
