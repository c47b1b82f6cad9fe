import type { Access } from "../access/access.ts";
import type { Call } from "../call.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type { Scrub, ScrubView } from "../ports/scrub.ts";
import { checkFormed } from "./metadata-wait.ts";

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
    const { access, metadata, scrub } = this.#options;
    access.demand(principal, "describeCluster");
    checkFormed(metadata);
    return scrub.describe();
  }

  /** Starts a pass now, unless one is running. */
  start({ principal }: Pick<Call, "principal">): ScrubView {
    const { access, metadata, scrub } = this.#options;
    access.demand(principal, "manageCluster", "scrub");
    checkFormed(metadata);
    scrub.startPass();
    return scrub.describe();
  }
}
