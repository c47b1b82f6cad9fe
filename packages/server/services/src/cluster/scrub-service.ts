import { CodedError } from "@stratalog/base";
import { LEVEL } from "@stratalog/metadata";
import type { Access } from "../access/access.ts";
import type { Call } from "../call.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type { Scrub, ScrubView } from "../ports/scrub.ts";
import { checkCurrent, checkFormed } from "./metadata-wait.ts";

export interface ScrubServiceOptions {
  readonly access: Access;
  readonly metadata: ClusterMetadata;
  readonly scrub: Scrub;
}

/** Shows and starts the verification of this broker's files. Throws CodedErrors. */
export class ScrubService {
  readonly #options: ScrubServiceOptions;

  constructor(options: ScrubServiceOptions) {
    this.#options = options;
  }

  describe({ principal }: Pick<Call, "principal">): ScrubView {
    const { access, scrub } = this.#options;
    access.demand(principal, "describeCluster");
    this.#checkLevel();
    return scrub.describe();
  }

  /** Starts a pass now, unless one is running. */
  start({ principal }: Pick<Call, "principal">): ScrubView {
    const { access, scrub } = this.#options;
    access.demand(principal, "manageCluster", "scrub");
    this.#checkLevel();
    scrub.startPass();
    return scrub.describe();
  }

  /** Below the level of range repair, each bad frame that a pass found would cost a replica. */
  #checkLevel(): void {
    const { metadata } = this.#options;
    checkFormed(metadata);
    const { featureLevel } = metadata.image;
    if (featureLevel >= LEVEL.rangeRepair) return;
    checkCurrent(metadata);
    throw new CodedError(
      "UNSUPPORTED_VERSION",
      `brokers scrub from feature level ${LEVEL.rangeRepair} on, and the cluster is at ` +
        `${featureLevel}: run \`strata cluster upgrade finish\` first`,
    );
  }
}
