import { encodeUtf8 } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { MemoryObjectStore } from "@stratalog/object-store";
import { BatchBuilder } from "@stratalog/record-batch";
import { onTestFailed } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { AgingCluster } from "../kit/simulation/mending/aging-cluster.ts";

/** Enough for several segments, of which the early ones are in no cache. */
export const AGED_VALUES = Array.from({ length: 30 }, (_, at) => String(at).padEnd(400));

/** A cluster whose records are old enough to be repaired. A failed test prints its last lines. */
export async function agedCluster(
  options: {
    readonly founders?: number;
    readonly config?: Record<string, string>;
    readonly values?: readonly string[];
    readonly settingsOf?: (id: number) => readonly string[];
    /** True: a small segment stays open, as with a real broker's limits. */
    readonly keepsSmallSegments?: boolean;
  } = {},
) {
  const { founders = 3, config, values = AGED_VALUES, settingsOf } = options;
  const cluster = new AgingCluster({ seed: testSeed(), founders, joiners: 1 });
  onTestFailed(() => console.log(cluster.lines.slice(-25).join("\n")));
  const store = new MemoryObjectStore();
  for (const machine of cluster.machines) {
    machine.store = store;
    machine.settings = [...machine.settings, ...(settingsOf?.(machine.id) ?? [])];
    if (options.keepsSmallSegments === true) {
      machine.storageLimits = { ...machine.storageLimits, segmentBytesMin: 1024 * 1024 };
    }
  }
  await cluster.start(...cluster.machines.slice(0, founders).map(({ id }) => id));
  await cluster.createTopic(config);
  await cluster.produce(0, values);
  await cluster.pass(500);
  await cluster.age();
  return Object.assign(cluster, {
    scrubAll: () =>
      cluster.settled(Promise.all([...cluster.replicas.keys()].map((id) => cluster.scrub(id)))),
    alter: (set: Record<string, string>) =>
      cluster.settled(
        cluster.services.topics.alterConfig(
          { name: "orders", set, reset: [], isDryRun: false },
          CALL,
        ),
      ),
    /** Stores keys with their values, one batch each. */
    async update(records: readonly (readonly [string, string])[]): Promise<void> {
      for (const [key, value] of records) {
        const builder = new BatchBuilder();
        builder.append({ key: encodeUtf8(key), value: encodeUtf8(value), timestampMs: 1_000 });
        const request = { batch: builder.build(), acks: "all", timeoutMs: 5_000 } as const;
        await cluster.retried(0, (leader) => leader.produce(request));
      }
      await cluster.pass(500);
    },
  });
}

/** One read at the leader, without a retry. */
export async function fetchAt(cluster: AgingCluster, offset: number, maxBytes = 1) {
  const leader = await cluster.leader(0);
  return await cluster.settled(leader.fetch({ offset, maxBytes, minBytes: 1, maxWaitMs: 0 }));
}

/** The warnings of the cluster's health, once the brokers have had time to report them. */
export async function warningsOf(cluster: AgingCluster): Promise<string> {
  await cluster.pass(5_000);
  const reports = cluster.serving.map(({ services }) => services.cluster.replication(CALL));
  return reports.flatMap(({ warnings }) => warnings).join("\n");
}
