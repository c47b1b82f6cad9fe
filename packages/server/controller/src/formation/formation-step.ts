import type { BrokerId } from "@stratalog/base";
import { foundingLevel, STORED_LEVEL } from "@stratalog/metadata";
import type { FormationRecord } from "./formation-record.ts";
import type { FormationStatus } from "./formation-status.ts";

/** Next action of a broker without a cluster. */
export type FormationStep =
  | { readonly type: "wait"; readonly why: string }
  /** A cluster exists, and this broker joins it. */
  | { readonly type: "adopt"; readonly record: FormationRecord }
  /**
   * All seeds answer and none belongs to a cluster: this broker, the lowest seed, creates the id.
   */
  | {
      readonly type: "propose";
      readonly voters: FormationRecord["voters"];
      readonly featureLevel: number;
    }
  | { readonly type: "refuse"; readonly why: string };

/**
 * Decides the next step of a broker without a cluster, so that two clusters never form. The seed
 * with the lowest id forms the cluster once all seeds answer, all have the same list, and none
 * belongs to a cluster. The others adopt its record. A seed whose directory was wiped finds that
 * record at the other seeds, and joins as an ordinary broker.
 *
 * `others` has the status of each broker that answered. `callers` are brokers of an existing
 * cluster that dial this one.
 */
export function nextFormationStep(
  self: FormationStatus,
  seedIds: readonly BrokerId[],
  others: ReadonlyMap<BrokerId, FormationStatus>,
  callers: readonly BrokerId[],
): FormationStep {
  const statuses = [...others.values()];
  const [record] = statuses.flatMap((status) => status.formed ?? []);
  if (record !== undefined) return stepIntoCluster(self, record, statuses);

  if (!seedIds.includes(self.brokerId)) {
    return { type: "wait", why: "no seed belongs to a cluster yet" };
  }
  // All seeds may have lost their directories while their cluster lives on other brokers.
  if (callers.length > 0) {
    const why =
      `broker ${callers.join(", ")} of an existing cluster connects to this one but does not ` +
      "admit it";
    return { type: "wait", why };
  }
  const missing = seedIds.filter((id) => id !== self.brokerId && !others.has(id));
  if (missing.length > 0) {
    return { type: "wait", why: `seed ${missing.join(", ")} does not answer` };
  }
  for (const status of others.values()) {
    if (status.seeds.join() === self.seeds.join()) continue;
    const why =
      `broker ${status.brokerId} has seeds ${status.seeds.join(", ")}, this one ` +
      `${self.seeds.join(", ")}: give all brokers the same list`;
    return { type: "wait", why };
  }
  const lowest = Math.min(...seedIds);
  if (self.brokerId !== lowest) return { type: "wait", why: `broker ${lowest} forms the cluster` };
  const founders = [self, ...others.values()].filter(({ brokerId }) => seedIds.includes(brokerId));
  const featureLevel = foundingLevel(founders.map(({ featureLevels }) => featureLevels));
  return { type: "propose", voters: firstVoters(founders), featureLevel };
}

/** The lowest seed of each machine, then the second lowest of each, until there are enough. */
function firstVoters(founders: readonly FormationStatus[]): FormationRecord["voters"] {
  const rankOf = ({ brokerId, machine }: FormationStatus): number =>
    machine === undefined
      ? 0
      : founders.filter((other) => other.machine === machine && other.brokerId < brokerId).length;
  return founders
    .toSorted((a, b) => rankOf(a) - rankOf(b) || a.brokerId - b.brokerId)
    .slice(0, voterCountOf(founders.length))
    .map(({ brokerId, directoryId }) => ({ brokerId, directoryId }))
    .toSorted((a, b) => a.brokerId - b.brokerId);
}

/**
 * An even number of voters tolerates no more failures than one fewer. Exactly five seeds are taken
 * as a request for five voters.
 */
function voterCountOf(seedCount: number): number {
  if (seedCount < 3) return 1;
  return seedCount === 5 ? 5 : 3;
}

function stepIntoCluster(
  self: FormationStatus,
  record: FormationRecord,
  statuses: readonly FormationStatus[],
): FormationStep {
  const formed = statuses.flatMap((status) => status.formed ?? []);
  const other = formed.find(({ clusterId }) => clusterId !== record.clusterId);
  if (other !== undefined) {
    const why = `the seeds belong to two clusters, ${record.clusterId} and ${other.clusterId}`;
    return { type: "refuse", why };
  }
  const voter = record.voters.find(({ brokerId }) => brokerId === self.brokerId);
  // A first voter that returns with another directory must wait for the migration of a cluster at
  // the first level. Its brokers have stored no metadata, and would let it vote with an empty log.
  const isUpgraded = statuses.some(
    ({ clusterLevel = 0 }) => clusterLevel >= STORED_LEVEL.replicaChanges,
  );
  if (voter === undefined || voter.directoryId === self.directoryId || isUpgraded) {
    return { type: "adopt", record };
  }
  const why =
    `cluster ${record.clusterId} has data directory ${voter.directoryId} for broker ` +
    `${self.brokerId}, and this one is ${self.directoryId}: restore its directory, or run ` +
    `\`strata cluster replace ${self.brokerId}\` if that is gone for good`;
  return { type: "wait", why };
}
