import type { BrokerId, KeyValueStore, Logger } from "@stratalog/base";
import type { BuildClaim, ClusterView } from "@stratalog/metadata";
import type { Calls } from "@stratalog/raft-host";
import type { ControllerNode } from "../controller/controller-node.ts";
import type { Environment } from "../environment.ts";
import { BrokerUpgrade } from "../upgrade/cluster-upgrade.ts";
import { FeatureLevelRaiser } from "../upgrade/feature-level-raiser.ts";
import { KnownBuilds } from "../upgrade/known-builds.ts";
import { UpgradeNote } from "../upgrade/upgrade-note.ts";
import { UpgradeWatch } from "../upgrade/upgrade-watch.ts";
import { serveNote } from "../upgrade/voter-notes.ts";

/** The parts of a broker that an upgrade uses. */
export interface UpgradeParts {
  readonly environment: Pick<Environment, "clock" | "steadyTime" | "logger">;
  readonly storage: { readonly directory: { readonly keyValue: KeyValueStore } };
  readonly peers: {
    readonly hub: { readonly calls: Calls };
    /** The feature levels that each broker reported in its latest handshake. */
    readonly claims: ReadonlyMap<BrokerId, BuildClaim>;
  };
  readonly stops: { add(step: "upgrade", stop: () => void): void };
}

/**
 * Starts the parts that raise the cluster's feature level after a rolling upgrade, and returns the
 * operator's interface to them. Every broker stores the upgrade's progress in an `UpgradeNote`,
 * since it may become a voter of the controller. Only the controller raises the level by itself.
 */
export async function openUpgrade(
  { environment, storage, peers, stops }: UpgradeParts,
  node: Pick<ControllerNode, "view" | "client" | "isController" | "voters">,
): Promise<BrokerUpgrade> {
  const { clock } = environment;
  const { timers } = environment.steadyTime;
  const { calls } = peers.hub;
  const logger = environment.logger.child({ part: "upgrade" });
  const { view, client } = node;
  const builds = new KnownBuilds(view, () => peers.claims);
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
  const note = await UpgradeNote.open(storage.directory.keyValue);
  const watch = new UpgradeWatch({ note, clock, logger, builds });
  serveNote({ calls, note, watch, builds });
  watch.check();
  const stopWatching = view.onChange(() => watch.check());
  const isController = (): boolean => node.isController;
  const raiser = new FeatureLevelRaiser({ upgrade, watch, isController, clock, timers, logger });
  raiser.start();
  stops.add("upgrade", () => {
    stopWatching();
    raiser.stop();
  });
  return upgrade;
}

/** Logs each rise of the feature level. The first level of a new cluster is no rise. */
function warnOfRise(view: ClusterView, logger: Logger): void {
  view.onChange((image, previous) => {
    if (previous.clusterId === undefined || image.featureLevel === previous.featureLevel) return;
    const message = "the feature level has risen: the release before does not start here any more";
    logger.warn({ level: image.featureLevel }, message);
  });
}
