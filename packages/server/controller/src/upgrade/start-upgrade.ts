import type { BrokerId, Clock, KeyValueStore, Logger, Timers } from "@stratalog/base";
import type { BuildClaim, ClusterView } from "@stratalog/metadata";
import type { Calls } from "@stratalog/raft-host";
import type { ControllerNode } from "../controller-node.ts";
import { BrokerUpgrade } from "./cluster-upgrade.ts";
import { FeatureLevelRaiser } from "./feature-level-raiser.ts";
import { KnownBuilds } from "./known-builds.ts";
import { UpgradeNote } from "./upgrade-note.ts";
import { UpgradeWatch } from "./upgrade-watch.ts";
import { serveNote } from "./voter-notes.ts";

export interface UpgradeOptions {
  readonly node: Pick<ControllerNode, "view" | "client" | "isController" | "voters">;
  readonly store: KeyValueStore;
  readonly calls: Calls;
  /** The feature levels that each broker reported in its latest handshake. */
  readonly claims: () => ReadonlyMap<BrokerId, BuildClaim>;
  /** Measures the day before a rise. */
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Starts the tasks that raise the cluster's feature level after a rolling upgrade, and returns the
 * operator's interface to them. Every broker stores the upgrade's progress in an `UpgradeNote`,
 * since it may become a voter of the controller. Only the controller raises the level by itself.
 */
export async function startUpgrade(
  options: UpgradeOptions,
): Promise<{ readonly upgrade: BrokerUpgrade; readonly stop: () => void }> {
  const { node, store, calls, claims, clock, timers, logger } = options;
  const { view, client } = node;
  const builds = new KnownBuilds(view, claims);
  const upgrade = new BrokerUpgrade({
    view,
    client,
    calls,
    voters: () => node.voters,
    builds,
    clock,
    timers,
    logger,
  });
  warnOfRise(view, logger);
  const note = await UpgradeNote.open(store);
  const watch = new UpgradeWatch({ note, clock, logger, builds });
  serveNote({ calls, note, watch, builds });
  watch.check();
  const stopWatching = view.onChange(() => watch.check());
  const isController = (): boolean => node.isController;
  const raiser = new FeatureLevelRaiser({ upgrade, watch, isController, clock, timers, logger });
  raiser.start();
  const stop = (): void => {
    stopWatching();
    raiser.stop();
  };
  return { upgrade, stop };
}

/** Logs each rise of the feature level. The first level of a new cluster is no rise. */
function warnOfRise(view: ClusterView, logger: Logger): void {
  view.onChange((image, previous) => {
    if (previous.clusterId === undefined || image.featureLevel === previous.featureLevel) return;
    const message =
      "the feature level has risen: a downgrade to the previous release is no longer possible";
    logger.warn({ featureLevel: image.featureLevel }, message);
  });
}
