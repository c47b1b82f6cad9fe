import type { Clock, GroupNumber, KeyValueStore, Logger } from "@stratalog/base";
import { LoadWatch } from "../copy/load-watch.ts";
import { nameOf } from "../hosting/replica-plan.ts";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";
import { scrubPace } from "./scrub-pace.ts";
import { StoredScrub } from "./scrub-state.ts";
import type { RangeRepairs, ScrubbedReplica, ScrubbedReplicas } from "./scrubbed-replica.ts";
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
  const { logs, steadyTime: time } = local;
  const stored = new StoredScrub(options.store, options.logger);
  await stored.load();
  const scrubber = new Scrubber({
    ...options,
    replicas: scrubbedReplicas(local, options.replicas),
    stored,
    time,
    openPace: (signal) => {
      const watch = new LoadWatch(time, () => logs.stats());
      signal.addEventListener("abort", () => watch.stop(), { once: true });
      return scrubPace({ time, watch, bytesPerSecond: options.config.bytesPerSecond, signal });
    },
  });
  scrubber.start();
  return scrubber;
}

/** The controller or a coordinator needs no frame that its snapshot covers, so a pass reads none. */
function scrubbedStateMachine(
  group: GroupNumber,
  saveSnapshot: () => Promise<void>,
): ScrubbedReplica {
  return {
    name: `group ${group}`,
    saveSnapshot,
    segments: () => [],
    verifySegment: () => Promise.resolve("gone"),
    keyIndexBytes: 0,
    verifyKeyIndex: () => Promise.resolve("intact"),
  };
}

function scrubbedReplicas({ logs }: LocalBroker, replicas: ReplicaRegistry): ScrubbedReplicas {
  return {
    isComplete: () => replicas.isComplete,
    groups: () =>
      logs
        .groups()
        .flatMap(({ group, descriptor, state }) =>
          descriptor.kind === "partition" || state !== "damaged" ? group : [],
        ),
    find: (number) => {
      // The cast is safe: the number is only looked up.
      const group = number as GroupNumber;
      if (replicas.damaged.has(group)) return "damaged";
      const [running, log] = [replicas.runningReplica(group), logs.group(group)];
      if (log === undefined) return undefined;
      if (log.descriptor.kind !== "partition")
        return scrubbedStateMachine(group, () => log.saveState());
      if (running === undefined) return undefined;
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
