import { type RangeRepairs, type ReplicaRegistry, startScrub } from "@stratalog/replicas";
import type { Scrub } from "@stratalog/services";
import { oncePerScrape } from "../telemetry/broker-metrics.ts";
import { type JoinedDependencies, localBrokerOf } from "./broker-dependencies.ts";

const DAY_MS = 86_400_000;

/** Starts the scrub, with its metrics and its warning for the cluster's health. */
export async function openScrub(
  deps: JoinedDependencies,
  replicas: ReplicaRegistry,
  repairs: RangeRepairs,
): Promise<{ readonly scrub: Scrub; readonly warnings: () => readonly string[] }> {
  const { brokerId, environment, config, storage, metrics, stops } = deps;
  const scrub = await startScrub(localBrokerOf(deps), {
    config: config.scrub,
    replicas,
    repairs,
    store: storage.directory.keyValue,
    wallClock: environment.clock,
    logger: environment.logger.child({ part: "scrub" }),
  });
  stops.add("scrub", () => scrub.stop());
  const view = oncePerScrape(() => scrub.describe());
  metrics.addGauge({
    name: "scrub_last_pass_timestamp_seconds",
    help: "When this broker's last complete scrub ended, in seconds since 1970; 0 before the first.",
    read: () => (view().lastPass?.endedAtMs ?? 0) / 1_000,
  });
  metrics.addGauge({
    name: "scrub_age_seconds",
    help: "Time since this broker's last complete scrub, or else since its first one began.",
    read: () => scrub.ageMs / 1_000,
  });
  metrics.addGauge({
    name: "scrub_overdue",
    help: "1 if a scrub was due on this broker more than a week ago and is not complete.",
    read: () => Number(scrub.isOverdue),
  });
  metrics.addGauge({
    name: "scrub_progress_ratio",
    help: "Fraction of its bytes that the running scrub has read; 0 between passes.",
    read: () => {
      const { verifiedBytes = 0, totalBytes = 0 } = view().runningPass ?? {};
      return verifiedBytes / Math.max(1, totalBytes);
    },
  });
  metrics.addGauge({
    name: "damaged_ranges",
    help: "Ranges of offsets that are damaged on this broker and not repaired yet.",
    read: () => view().damaged.length,
  });
  metrics.addCounter({
    name: "repaired_ranges",
    help: "Damaged ranges that this broker has repaired from another replica or the archive.",
    read: () => repairs.status().repairedCount,
  });
  metrics.addCounter({
    name: "repaired_range_bytes",
    help: "Bytes of the damaged ranges that this broker has repaired.",
    read: () => repairs.status().repairedBytes,
  });
  const overdue = (): string =>
    `broker ${brokerId} has completed no scrub for ${Math.floor(scrub.ageMs / DAY_MS)} days, so ` +
    "damaged files may go unnoticed. `strata cluster scrub` shows its progress";
  return { scrub, warnings: () => (scrub.isOverdue ? [overdue()] : []) };
}
