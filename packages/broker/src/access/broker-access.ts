import { type AccessState, OPEN_ACCESS } from "@stratalog/access";
import { type BrokerId, brokerId, type Timer } from "@stratalog/base";
import type { ControllerNode, StoredMetadata } from "@stratalog/controller";
import type { AccessHost } from "@stratalog/services";
import type { BrokerConfig } from "../config/broker-config.ts";
import type { Environment } from "../environment.ts";
import type { ClusterGate } from "../lifecycle/cluster-gate.ts";
import type { Storage } from "../lifecycle/open-storage.ts";
import type { Peers } from "../lifecycle/peers.ts";
import type { StopStep } from "../lifecycle/stop-order.ts";
import type { StopSequence } from "../lifecycle/stop-sequence.ts";
import { firstAdministrator } from "./admin-changes.ts";
import type { AdminFile } from "./admin-file.ts";
import { AdminSetup } from "./admin-setup.ts";
import { peerPortWeakness } from "./peer-port-weakness.ts";
import { serveStoredAccess, spreadAccess } from "./spread-access.ts";

/** Time for a starting broker to learn the changes that it missed, before it serves without them. */
const CATCH_UP_MS = 3_000;
const WARNING_REPEAT_MS = 60_000;
/** Admits no client. */
const LOCKED: AccessState = { ...OPEN_ACCESS, mode: "enforce" };

interface Dependencies {
  readonly environment: Environment;
  readonly config: BrokerConfig;
  readonly adminFile: AdminFile | undefined;
  readonly storage: Storage;
  readonly storedMetadata: StoredMetadata;
  readonly peers: Peers;
  readonly stops: StopSequence<StopStep>;
}

/**
 * A broker's side of access control: what its services need from it, `access.admin.file`, and which
 * rules hold for clients until it has registered. Until then its metadata may be any old state
 * from the controller's log, such as one from before `enforce`.
 */
export class BrokerAccess {
  readonly host: AccessHost;
  readonly adminFile: AdminFile | undefined;
  readonly #self: BrokerId;
  readonly #deps: Dependencies;
  readonly #gate: ClusterGate;
  readonly #startMs: number;
  #node: ControllerNode | undefined;
  #catchUpTimer: Timer | undefined;
  #hasWaited = false;
  /** Set while the peer port is being checked, which is in mode `enforce`. */
  #warningTimer: Timer | undefined;
  #isPeerPortWeak = false;
  #isStopped = false;

  /** Throws INVALID_CONFIG when a file of the settings `access.*` is unusable. */
  constructor(deps: Dependencies, gate: ClusterGate) {
    const {
      environment,
      config,
      storedMetadata,
      peers: { hub },
      stops,
    } = deps;
    const time = environment.steadyTime;
    this.#self = brokerId(config.nodeId);
    this.#deps = deps;
    this.#gate = gate;
    this.#startMs = time.clock.monotonicMs();
    this.adminFile = deps.adminFile;
    this.host = {
      logger: environment.logger.child({ part: "access" }),
      time,
      issuer: config.access.oauth && environment.openTokenIssuer(config.access.oauth),
      peerPortWeakness: () => peerPortWeakness(environment, config),
      spreadMetadata: () => {
        const brokers = [this.#self, ...hub.peersUp().keys()];
        return spreadAccess(hub.calls, brokers, storedMetadata.image.access.revision);
      },
    };
    serveStoredAccess(hub.calls, storedMetadata, time.timers);
    stops.add("access", () => {
      this.#isStopped = true;
      this.#catchUpTimer?.cancel();
      this.#warningTimer?.cancel();
    });
    storedMetadata.onChange(() => this.#follow());
    this.#follow();
  }

  /** Time since the controller confirmed this broker's access state, or else since the start. */
  get ageMs(): number {
    return this.host.time.clock.monotonicMs() - (this.#node?.accessConfirmedMs ?? this.#startMs);
  }

  /** Whether the latest check found a way around `enforce`. */
  get isPeerPortWeak(): boolean {
    return this.#isPeerPortWeak;
  }

  /** Called when the broker begins to fetch the metadata. */
  awaitCatchUp(node: ControllerNode): void {
    this.#node = node;
    this.#catchUpTimer = this.host.time.timers.after(CATCH_UP_MS, () => {
      this.#hasWaited = true;
      this.#restrictGate();
    });
  }

  /** Applies `access.admin.file`, then lifts the restrictions. Called after the registration. */
  async admitClients(node: ControllerNode): Promise<void> {
    const {
      adminFile: file,
      host: { logger, time },
    } = this;
    if (file !== undefined) {
      const isStopped = (): boolean => this.#isStopped;
      await new AdminSetup({
        self: this.#self,
        file,
        node,
        timers: time.timers,
        logger,
        isStopped,
      }).run();
    }
    this.#catchUpTimer?.cancel();
    // A stop may have ended the setup before the cluster had its administrator.
    if (!this.#isStopped) this.#gate.markCurrent();
  }

  #follow(): void {
    this.#restrictGate();
    if (this.#warningTimer === undefined) this.#checkPeerPort();
  }

  #restrictGate(): void {
    if (this.#gate.metadata.isCurrent) return;
    const {
      storedMetadata: { image },
      storage,
    } = this.#deps;
    const file = this.adminFile;
    // Metadata from before this data directory's first registration may be of any age.
    const isRecent =
      image.brokers.get(this.#self)?.directoryId === storage.directory.identity.directoryId;
    const awaitsEnforce = file !== undefined && firstAdministrator(image, file)?.mode === "enforce";
    const isClosed = !this.#hasWaited || !isRecent || awaitsEnforce;
    // A closed gate hides the cluster, but not this broker's own settings and metrics.
    const isLocked = isClosed && file?.mode === "enforce" && image.access.revision === 0;
    this.#gate.restrict({ isClosed, access: isLocked ? LOCKED : image.access });
  }

  #checkPeerPort(): void {
    const { logger, time } = this.host;
    this.#warningTimer = undefined;
    this.#isPeerPortWeak = false;
    if (this.#isStopped || this.#deps.storedMetadata.image.access.mode !== "enforce") return;
    this.#warningTimer = time.timers.after(WARNING_REPEAT_MS, () => this.#checkPeerPort());
    const weakness = this.host.peerPortWeakness();
    if (weakness === undefined) return;
    this.#isPeerPortWeak = true;
    logger.warn({}, `INSECURE: the mode is enforce, but ${weakness}`);
  }
}
