import type { BrokerId, FeatureLevels } from "@stratalog/base";
import { refuseBuild } from "./feature-level.ts";
import type { MetadataImage } from "./image.ts";
import { brokersOf } from "./replica-set.ts";

/** The feature levels that the process of a broker reported. */
export interface BuildClaim {
  /** UUID of this run of the process, which its registration contains too. */
  readonly incarnation: string;
  readonly featureLevels: FeatureLevels;
}

/** What the registered process of a broker supports; undefined while it has not reported that. */
export interface BrokerSupport {
  readonly brokerId: BrokerId;
  readonly featureLevels: FeatureLevels | undefined;
}

/** Whether all brokers support the level after the cluster's. */
export interface UpgradeReadiness {
  readonly nextLevel: number;
  /** The level that an upgrade ends at: the highest that all reported builds support. */
  readonly targetLevel: number;
  /** Every registered broker and controller voter, by id. */
  readonly brokers: readonly BrokerSupport[];
  /**
   * blocked: a broker runs a build that does not support the next level. unknown: a broker has not
   * reported its build, and no other one blocks.
   */
  readonly state: "ready" | "blocked" | "unknown";
  /** Incarnations of the brokers that support the next level, for `raise-feature-level`. */
  readonly incarnations: readonly string[];
}

/**
 * Compares the next level with the last report of each broker, reachable or not. A report counts
 * only if it is from the broker's registered incarnation.
 */
export function upgradeReadiness(
  image: MetadataImage,
  claims: ReadonlyMap<BrokerId, BuildClaim>,
): UpgradeReadiness {
  const nextLevel = image.featureLevel + 1;
  const ids = [...new Set([...brokersOf(image.controller.replicas), ...image.brokers.keys()])];
  const brokers: BrokerSupport[] = [];
  const incarnations: string[] = [];
  let state: UpgradeReadiness["state"] = ids.length === 0 ? "unknown" : "ready";
  for (const brokerId of ids.toSorted((a, b) => a - b)) {
    const claim = claims.get(brokerId);
    const registered = image.brokers.get(brokerId)?.incarnation;
    const isKnown = claim !== undefined && claim.incarnation === registered;
    const featureLevels = isKnown ? claim.featureLevels : undefined;
    brokers.push({ brokerId, featureLevels });
    if (!isKnown) {
      if (state === "ready") state = "unknown";
    } else if (refuseBuild(brokerId, claim.featureLevels, nextLevel) === undefined) {
      incarnations.push(claim.incarnation);
    } else state = "blocked";
  }
  const highest = brokers.flatMap(({ featureLevels }) => featureLevels?.max ?? []);
  const targetLevel = highest.length === 0 ? nextLevel : Math.max(nextLevel, Math.min(...highest));
  return { nextLevel, targetLevel, brokers, state, incarnations };
}
