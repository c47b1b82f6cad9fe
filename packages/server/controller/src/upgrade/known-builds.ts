import { type BrokerId, brokerId, type Shaped, shape } from "@stratalog/base";
import {
  type BuildClaim,
  type ClusterView,
  type UpgradeReadiness,
  upgradeReadiness,
} from "@stratalog/metadata";

/** What one run of a broker's process supports, as brokers tell it to each other. */
export const buildShape = shape.object({
  brokerId: shape.converted(shape.integer(), brokerId, "a broker id"),
  /** Id of the run; it differs at each start. */
  incarnation: shape.text,
  featureLevels: shape.object({ min: shape.integer(1), max: shape.integer(1) }),
});
export type Build = Shaped<typeof buildShape>;

/**
 * The feature levels that the registered process of each broker supports. A broker states them in
 * its hello (the peer handshake). Brokers also pass on what they know, because there is no hello
 * from a broker that went away before this one started.
 */
export class KnownBuilds {
  readonly #view: ClusterView;
  readonly #claims: () => ReadonlyMap<BrokerId, BuildClaim>;
  /** Builds that other brokers passed on; at most one for each registered broker. */
  readonly #heard = new Map<BrokerId, BuildClaim>();

  /** `claims`: the build of each broker, from its latest hello. */
  constructor(view: ClusterView, claims: () => ReadonlyMap<BrokerId, BuildClaim>) {
    this.#view = view;
    this.#claims = claims;
  }

  /** The builds that are known, for other brokers. */
  list(): readonly Build[] {
    return Array.from(this.#known(), ([id, claim]) => ({ brokerId: id, ...claim }));
  }

  /** Adds what another broker knows. */
  learn(builds: readonly Build[]): void {
    for (const { brokerId: id, ...claim } of builds) {
      const registered = this.#view.image.brokers.get(id)?.incarnation;
      if (claim.incarnation === registered) this.#heard.set(id, claim);
    }
  }

  /** Whether all brokers support the next level. */
  readiness(): UpgradeReadiness {
    return upgradeReadiness(this.#view.image, this.#known());
  }

  #known(): ReadonlyMap<BrokerId, BuildClaim> {
    const known = new Map<BrokerId, BuildClaim>();
    for (const { brokerId: id, incarnation } of this.#view.image.brokers.values()) {
      const claims = [this.#claims().get(id), this.#heard.get(id)];
      const claim = claims.find((each) => each?.incarnation === incarnation);
      if (claim !== undefined) known.set(id, claim);
    }
    return known;
  }
}
