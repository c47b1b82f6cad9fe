import type { ChildProcess } from "node:child_process";
import type { Measured } from "../kafka/workload.ts";

/** A cluster with a client: one column of the table. */
export interface Side {
  readonly name: string;
  readonly measure: () => Promise<Measured>;
}

const PAUSE_MS_MAX = 600_000;

/** With these, Kafka's brokers go on after a pause with the same leaders and replicas in sync. */
export const PAUSE_SETTINGS = {
  "broker.session.timeout.ms": PAUSE_MS_MAX,
  "controller.quorum.fetch.timeout.ms": PAUSE_MS_MAX,
  "replica.lag.time.max.ms": PAUSE_MS_MAX,
  "replica.socket.timeout.ms": PAUSE_MS_MAX,
};

/** Stops `processes` during the side's turn: a JVM goes on compiling long after its load. */
export function whilePaused(processes: readonly ChildProcess[], { name, measure }: Side): Side {
  return {
    name,
    measure: async () => {
      for (const one of processes) one.kill("SIGSTOP");
      try {
        return await measure();
      } finally {
        for (const one of processes) one.kill("SIGCONT");
      }
    },
  };
}
