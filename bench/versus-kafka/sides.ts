import type { ChildProcess } from "node:child_process";
import type { LoadClient } from "../kafka/load-client.ts";
import type { Target } from "../kafka/target.ts";
import { type Measured, measureLatency, measureRates } from "../kafka/workload.ts";

/** A cluster with a client: one column of the table. */
export interface Side {
  readonly name: string;
  readonly measure: () => Promise<Measured>;
}

/** Records of one run: of 1 KiB, of 100 B, and those sent at 1,000 a second. */
export interface Counts {
  readonly large: number;
  readonly small: number;
  readonly paced: number;
}

const REPLAY_COUNT = 1;
const PAUSE_MS_MAX = 600_000;

/** With these, Kafka's brokers go on after a pause with the same leaders and replicas in sync. */
export const PAUSE_SETTINGS = {
  "broker.session.timeout.ms": PAUSE_MS_MAX,
  "controller.quorum.fetch.timeout.ms": PAUSE_MS_MAX,
  "replica.lag.time.max.ms": PAUSE_MS_MAX,
  "replica.socket.timeout.ms": PAUSE_MS_MAX,
};

/** Produce and replay in both sizes, then latency, each on a new topic. */
export function side(name: string, client: LoadClient, target: Target, counts: Counts): Side {
  const large = { valueBytes: 1_024, recordCount: counts.large };
  const small = { valueBytes: 100, recordCount: counts.small };
  return {
    name,
    measure: async () => ({
      ...(await measureRates(client, target, large, REPLAY_COUNT)),
      ...(await measureRates(client, target, small, REPLAY_COUNT)),
      ...(await measureLatency(client, target, { ...large, recordCount: counts.paced })),
    }),
  };
}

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
