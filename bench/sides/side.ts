import type { ChildProcess } from "node:child_process";
import type { Measured } from "../kafka/workload.ts";

/** A cluster with a client: one column of the table. */
export interface Side {
  readonly name: string;
  readonly measure: () => Promise<Measured>;
}

/** Kafka is paused almost without a break while Stratalog writes its logs and warms up. */
const PAUSE_MS_MAX = 3_600_000;

/** With these, Kafka's brokers go on after a pause with the same leaders and replicas in sync. */
export const PAUSE_SETTINGS = {
  "broker.session.timeout.ms": PAUSE_MS_MAX,
  "controller.quorum.fetch.timeout.ms": PAUSE_MS_MAX,
  "replica.lag.time.max.ms": PAUSE_MS_MAX,
  "replica.socket.timeout.ms": PAUSE_MS_MAX,
};

/** Stops `processes` during another side's run: a JVM goes on compiling long after its load. */
export async function whilePaused<T>(
  processes: readonly ChildProcess[],
  work: () => Promise<T>,
): Promise<T> {
  for (const one of processes) one.kill("SIGSTOP");
  try {
    return await work();
  } finally {
    for (const one of processes) one.kill("SIGCONT");
  }
}
