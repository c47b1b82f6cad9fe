// The program of a load process: takes the role of its first argument, and answers its parent's calls.
import process from "node:process";
import { serveCalls } from "../load-process.ts";
import { openClient } from "./open-client.ts";
import type { Target } from "./queue-client.ts";
import { adder, worker } from "./roles.ts";

const [roleName, json = ""] = process.argv.slice(2);
const target = JSON.parse(json) as Target;
const client = await openClient(target);
serveCalls(roleName === "adder" ? adder(client) : await worker(client));
