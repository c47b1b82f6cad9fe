import { changeInWords } from "@stratalog/base";
import type { Admin } from "@stratalog/client";
import { formatCounted } from "../output/figures.ts";
import type { Goal } from "./await-goal.ts";
import type { ChangeCall, AcceptedChange } from "./run-change.ts";

/** Begins `strata topic alter --replication-factor`. */
export async function alterReplicationFactor(
  admin: Admin,
  { topic, after }: { readonly topic: string; readonly after: number },
  call: ChangeCall,
  confirm: (losses: readonly string[], check: () => Promise<unknown>) => Promise<void>,
): Promise<AcceptedChange> {
  const { replicationFactor: before, partitions } = await admin.describeTopic(topic, {
    signal: call.signal,
  });
  if (after < before) {
    const fewer = changeInWords("the replication factor", before, after);
    await confirm([`topic ${topic}: ${fewer}: copies of every record are deleted`], () =>
      admin.alterReplicationFactor(topic, after, { ...call, validateOnly: true }),
    );
  }
  await admin.alterReplicationFactor(topic, after, call);
  const goal: Goal = {
    text: `each partition of ${topic} has ${formatCounted(after, "replica")}`,
    includes: ({ name }) => name.startsWith(`${topic}/`),
    check: async () => {
      const now = await admin.describeTopic(topic, { signal: call.signal });
      if (now.replicationFactor !== after) return "superseded";
      // A partition that moves counts as done only if the move keeps its number of replicas.
      const sets = now.partitions.flatMap(({ replicas, move }) =>
        move === undefined ? [replicas] : [move.before, move.after],
      );
      return sets.every((brokers) => brokers.length === after) ? "done" : "pending";
    },
  };
  const change = before === after ? `is ${after}` : `goes from ${before} to ${after}`;
  const lines = [
    `the replication factor of ${topic} ${change} for ${formatCounted(partitions.length, "partition")}`,
  ];
  if (after < 3)
    lines.push(
      "with fewer than 3 replicas, a partition is unavailable while one of its brokers is down",
    );
  return { text: lines.join("\n"), json: { topic, before, after }, goal };
}
