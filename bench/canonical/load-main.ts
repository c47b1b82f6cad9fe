// The program of a load process: does the task of its first argument.
import process from "node:process";
import { connect, type Stratalog } from "@stratalog/client";
import { serveCalls } from "../load-process.ts";
import { latencyLoad } from "./latency-load.ts";
import { produceLoad } from "./produce-load.ts";
import type { Task, TaskResult, TaskRole } from "./task.ts";

async function replay(client: Stratalog, topic: string): Promise<[count: number, bytes: number]> {
  let [count, bytes] = [0, 0];
  for await (const record of client.replay({ topic })) {
    count++;
    bytes += record.value?.length ?? 0;
  }
  return [count, bytes];
}

/** A small round first: it opens connections and compiles code. */
async function warm(client: Stratalog, task: Task): Promise<void> {
  // A latency task leaves its first seconds out instead.
  if (task.kind === "latency") return;
  const topic = `warm-${task.valueBytes}`;
  if (task.kind === "replay") await replay(client, topic);
  else await produceLoad(client, { ...task, topic, totalBytes: task.warmBytes });
}

async function run(client: Stratalog, task: Task): Promise<TaskResult> {
  if (task.kind === "latency") return { kind: "latency", ...(await latencyLoad(client, task)) };
  const before = process.cpuUsage();
  const startMs = performance.now();
  let counted: [count: number, bytes: number];
  if (task.kind === "replay") {
    counted = await replay(client, task.topic);
  } else {
    const recordCount = await produceLoad(client, task);
    counted = [recordCount, recordCount * task.valueBytes];
  }
  const elapsedMs = performance.now() - startMs;
  const { user, system } = process.cpuUsage(before);
  const [recordCount, payloadBytes] = counted;
  const clientCpuSeconds = (user + system) / 1e6;
  return { kind: "rate", recordCount, payloadBytes, elapsedMs, clientCpuSeconds };
}

const [argument = ""] = process.argv.slice(2);
// Written by canonical.ts in the same commit.
const task = JSON.parse(argument) as Task;
const { STRATALOG_USER: user, STRATALOG_PASSWORD: password = "" } = process.env;
const client = connect({
  brokers: [...task.brokers],
  ...(user !== undefined && { auth: { user, password } }),
});
serveCalls({ warm: () => warm(client, task), run: () => run(client, task) } satisfies TaskRole);
