import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { cpus } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import kafkajs, { type Admin } from "kafkajs";
import type { CpuMeter } from "../process-cpu.ts";

/** A cluster with the settings of its topics: one column of the table. */
export interface Target {
  readonly name: string;
  readonly bootstrap: string;
  readonly meter: CpuMeter;
  readonly topicSettings: Readonly<Record<string, string>>;
}

export const PARTITION_COUNT = 12;
const LEADERS_MS_MAX = 120_000;

const QUIET = { windowMs: 200, windowsMax: 15, busyCores: 0.4 };

/** Waits until the step before has stopped writing and compiling, for three seconds at most. */
export async function quietMachine(): Promise<void> {
  execFileSync("sync");
  const busyMs = (): number => cpus().reduce((sum, { times }) => sum + times.user + times.sys, 0);
  for (let window = 0; window < QUIET.windowsMax; window++) {
    const beforeMs = busyMs();
    await delay(QUIET.windowMs);
    if (busyMs() - beforeMs < QUIET.busyCores * QUIET.windowMs) return;
  }
}

/** Creates a topic whose leaders serve. Disposing deletes it. */
export async function temporaryTopic(
  target: Target,
  partitionCount = PARTITION_COUNT,
): Promise<AsyncDisposable & { readonly name: string }> {
  const brokers = target.bootstrap.split(",");
  const admin = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING }).admin();
  const topic = `bench-${randomUUID()}`;
  const configEntries = Object.entries(target.topicSettings).map(([name, value]) => {
    return { name, value };
  });
  await admin.connect();
  await admin.createTopics({
    topics: [{ topic, numPartitions: partitionCount, replicationFactor: 3, configEntries }],
    waitForLeaders: false,
    timeout: LEADERS_MS_MAX,
  });
  await leadersServe(admin, topic);
  await quietMachine();
  return {
    name: topic,
    [Symbol.asyncDispose]: async () => {
      await admin.deleteTopics({ topics: [topic], timeout: LEADERS_MS_MAX });
      await admin.disconnect();
    },
  };
}

async function leadersServe(admin: Admin, topic: string): Promise<void> {
  const untilMs = performance.now() + LEADERS_MS_MAX;
  for (;;) {
    await delay(200);
    try {
      await admin.fetchTopicOffsets(topic);
      return;
    } catch (error) {
      if (performance.now() > untilMs) throw error;
    }
  }
}
