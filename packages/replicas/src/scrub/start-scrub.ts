import type { Clock, GroupNumber, KeyValueStore, Logger } from "@stratalog/base";
import { LEVEL } from "@stratalog/metadata";
import { LoadWatch } from "../copy/load-watch.ts";
import { nameOf } from "../hosting/replica-plan.ts";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";
import { scrubPace } from "./scrub-pace.ts";
import { StoredScrub } from "./scrub-state.ts";
import type { RangeRepairs, ScrubbedReplicas } from "./scrubbed-replica.ts";
import { type ScrubConfig, Scrubber } from "./scrubber.ts";

export interface StartScrubOptions {
  readonly config: ScrubConfig;
  readonly replicas: ReplicaRegistry;
  readonly repairs: RangeRepairs;
  readonly store: KeyValueStore;
  readonly wallClock: Clock;
  readonly logger: Logger;
}

/** Starts the background verification of this broker's partitions. */
export async function startScrub(
  local: LocalBroker,
  options: StartScrubOptions,
): Promise<Scrubber> {
  const { view, logs, steadyTime: time } = local;
  const stored = new StoredScrub(options.store, options.logger);
  await stored.load();
  const scrubber = new Scrubber({
    ...options,
    replicas: scrubbedReplicas(local, options.replicas),
    stored,
    time,
    isAllowed: () => view.image.featureLevel >= LEVEL.rangeRepair,
    openPace: (signal) => {
      const watch = new LoadWatch(time, () => logs.stats());
      signal.addEventListener("abort", () => watch.stop(), { once: true });
      return scrubPace({ time, watch, bytesPerSecond: options.config.bytesPerSecond, signal });
    },
  });
  scrubber.start();
  return scrubber;
}

/**
 * The logs of the controller and the coordinators are left out. Damage there costs the replica, so
 * a pass could close a majority over old frames that snapshots have replaced and no read needs.
 */
function scrubbedReplicas({ logs }: LocalBroker, replicas: ReplicaRegistry): ScrubbedReplicas {
  return {
    isComplete: () => replicas.isComplete,
    groups: () =>
      logs
        .groups()
        .flatMap(({ group, descriptor }) => (descriptor.kind === "partition" ? group : [])),
    find: (number) => {
      // The cast is safe: the number is only looked up.
      const group = number as GroupNumber;
      if (replicas.damaged.has(group)) return "damaged";
      const [running, log] = [replicas.runningReplica(group), logs.group(group)];
      if (running === undefined || log?.descriptor.kind !== "partition") return undefined;
      const { keys } = running.replica;
      return {
        name: nameOf(running.wanted),
        saveSnapshot: async () => await running.replica.saveSnapshot?.(),
        segments: () => log.segments(),
        verifySegment: (baseIndex, pace) => log.verifySegment(baseIndex, pace),
        keyIndexBytes: keys?.status?.diskBytes ?? 0,
        verifyKeyIndex: async (pace) => (await keys?.verify(pace)) ?? "intact",
      };
    },
  };
}
