import { type AccessState, OPEN_ACCESS } from "@stratalog/access";
import { brokerId, CodedError } from "@stratalog/base";
import type { BrokerIdentity } from "@stratalog/controller";
import { BASE_LEVEL, type MetadataImage, STORED_LEVEL } from "@stratalog/metadata";
import type { BrokerConfig } from "../config/broker-config.ts";
import type { Environment } from "../environment.ts";
import type { AdminFile } from "./admin-file.ts";
import { openListeners } from "./open-listeners.ts";
import { peerPortWeakness } from "./peer-port-weakness.ts";

/** What a data directory holds before its broker starts. */
export interface StoredState {
  readonly identity: BrokerIdentity;
  readonly featureLevel: number;
  readonly image: MetadataImage;
}

/** Whether metadata is from after the directory's first registration. Earlier one may be of any age. */
export function isRecent(image: MetadataImage, identity: BrokerIdentity): boolean {
  return image.brokers.get(brokerId(identity.brokerId))?.directoryId === identity.directoryId;
}

/** Decides whether a broker may start with its settings, so that it is never open by accident. */
export class StartCheck {
  readonly adminFile: AdminFile | undefined;
  /** The listeners that mode `open` would open to other machines, without the operator's consent. */
  readonly openListeners: readonly string[];
  readonly #isAlone: boolean;

  /** Throws INVALID_CONFIG if the administrator's file would enforce what the peer port lets anyone avoid. */
  constructor(
    environment: Pick<Environment, "readTextFile">,
    config: BrokerConfig,
    adminFile: AdminFile | undefined,
  ) {
    this.adminFile = adminFile;
    this.openListeners = openListeners(environment, config);
    this.#isAlone = config.seeds.every((seed) => seed.brokerId === config.nodeId);
    if (adminFile === undefined || config.insecure) return;
    const weakness = peerPortWeakness(environment, config);
    if (weakness === undefined) return;
    throw new CodedError(
      "INVALID_CONFIG",
      `${adminFile.setting} turns access control on, but ${weakness}. Require certificates in ` +
        "listeners.peer.tls and list the brokers' names in its broker.names, or set " +
        "insecure: true if only brokers can reach that port",
    );
  }

  /** Whether `checkStored` can refuse at all. */
  get dependsOnMode(): boolean {
    return this.adminFile !== undefined || this.openListeners.length > 0;
  }

  /**
   * Throws INVALID_CONFIG if the broker would have to refuse the callers that its cluster serves.
   * `stored` is undefined without a data directory. Returns false if only the cluster can tell.
   */
  checkStored(stored: StoredState | undefined): boolean {
    const access = this.#accessIn(stored);
    if (access === undefined)
      return this.adminFile !== undefined || this.openListeners.length === 0;
    if (this.adminFile === undefined) this.checkMode(access);
    // Only a cluster that has yet to migrate can have ignored the file.
    const level = stored?.image.featureLevel ?? Infinity;
    const wasIgnored = access.mode === "open" && access.revision > 0 && level < BASE_LEVEL;
    if (!wasIgnored || this.adminFile?.mode !== "enforce") return true;
    throw new CodedError(
      "INVALID_CONFIG",
      `the cluster is in mode open, because earlier releases ignored ${this.adminFile.setting} ` +
        "once users or quotas had changed. This one would enforce it, and refuse all clients " +
        'without a user. Use an access.admin.file with "mode": "report", and run ' +
        "`strata access mode enforce` once the clients have users, or remove the setting",
    );
  }

  /** Throws INVALID_CONFIG if this state would open the broker to other machines. */
  checkMode({ mode }: AccessState): void {
    if (mode !== "open" || this.openListeners.length === 0) return;
    throw new CodedError("INVALID_CONFIG", this.openText("the cluster has no access control"));
  }

  /** Says what follows from `cause`, and what the operator can do. */
  openText(cause: string): string {
    return (
      `${cause}, so anyone who reaches ${this.openListeners.join(" or ")} could use it. Create ` +
      "an administrator with `strata user hash admin > admin.json`, and set access.admin.file to " +
      'that file. If the cluster has clients, add "mode": "report" to the file until they have ' +
      "users. To leave the cluster open to everyone, set insecure: true (STRATALOG_INSECURE=true)"
    );
  }

  #accessIn(stored: StoredState | undefined): AccessState | undefined {
    if (stored?.identity.clusterId === undefined) return this.#isAlone ? OPEN_ACCESS : undefined;
    if (stored.featureLevel < STORED_LEVEL.access) return OPEN_ACCESS;
    return isRecent(stored.image, stored.identity) ? stored.image.access : undefined;
  }
}
