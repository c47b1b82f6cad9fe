import { type AccessMode, type AccessState, OPEN_ACCESS } from "@stratalog/access";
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
import type { AdminFile } from "./admin-file.ts";
import { AdminSetup } from "./admin-setup.ts";
import { peerPortWeakness } from "./peer-port-weakness.ts";
import { serveStoredAccess, spreadAccess } from "./spread-access.ts";
import { isRecent, type StartCheck } from "./start-check.ts";

/** Time for a starting broker to learn the changes that it missed, before it serves without them. */
const CATCH_UP_MS = 3_000;
const WARNING_REPEAT_MS = 60_000;
/** Admits no client. */
const LOCKED: AccessState = { ...OPEN_ACCESS, mode: "enforce" };

interface Dependencies {
  readonly environment: Environment;
  readonly config: BrokerConfig;
  readonly startCheck: StartCheck;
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
  #warningTimer: Timer | undefined;
  /** The mode in which the warnings were last checked. */
  #checkedMode: AccessMode | undefined;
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
    const { adminFile, openListeners } = deps.startCheck;
    this.adminFile = adminFile;
    if (openListeners.length > 0) gate.neverOpen();
    this.host = {
      logger: environment.logger.child({ part: "access" }),
      time,
      issuer: config.access.oauth && environment.openTokenIssuer(config.access.oauth),
      peerPortWeakness: () => peerPortWeakness(environment, config),
      obstacleToOpen: () => {
        if (adminFile !== undefined) {
          return `${adminFile.setting} would end that mode at the next start: remove it from the brokers' settings first`;
        }
        if (openListeners.length === 0) return undefined;
        return `anyone could reach ${openListeners.join(" or ")}: restart the brokers with insecure: true first`;
      },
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

  /**
   * Applies `access.admin.file`, then lifts the restrictions. Called after the registration.
   * Rejects with INVALID_CONFIG if the cluster turns out to be open, and this broker must not be.
   */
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
    if (this.#isStopped) return;
    this.#deps.startCheck.checkMode(node.view.image.access);
    this.#gate.markCurrent();
    if (this.#warningTimer === undefined) this.#checkExposure();
  }

  #follow(): void {
    this.#restrictGate();
    if (this.#checkedMode !== this.#deps.storedMetadata.image.access.mode) this.#checkExposure();
  }

  #restrictGate(): void {
    if (this.#gate.metadata.isCurrent) return;
    const {
      storedMetadata: { image },
      storage,
    } = this.#deps;
    const awaitsFile = this.adminFile !== undefined && image.access.mode === "open";
    const isClosed = !this.#hasWaited || !isRecent(image, storage.directory.identity) || awaitsFile;
    // A closed gate hides the cluster, but not this broker's own settings and metrics.
    const access = awaitsFile && this.adminFile?.mode === "enforce" ? LOCKED : image.access;
    this.#gate.restrict({ isClosed, access });
  }

  /** Warns now and every minute while strangers can get around the permissions, or are refused. */
  #checkExposure(): void {
    const { logger, time } = this.host;
    const { storedMetadata, startCheck } = this.#deps;
    const { mode } = storedMetadata.image.access;
    this.#warningTimer?.cancel();
    this.#warningTimer = undefined;
    if (this.#isStopped) return;
    const weakness = mode === "enforce" ? this.host.peerPortWeakness() : undefined;
    this.#checkedMode = mode;
    this.#isPeerPortWeak = weakness !== undefined;
    const listeners = this.#gate.metadata.isCurrent ? startCheck.openListeners.join(" or ") : "";
    if (mode !== "enforce" && listeners === "") return;
    this.#warningTimer = time.timers.after(WARNING_REPEAT_MS, () => this.#checkExposure());
    if (mode === "open") {
      logger.warn({}, startCheck.openText("this broker enforces permissions: the mode is open"));
    } else if (mode === "report") {
      logger.warn(
        {},
        `INSECURE: the mode is report, so anyone who reaches ${listeners} is served: run ` +
          "`strata access mode enforce` once `strata access status` lists no missing permission",
      );
    } else if (weakness !== undefined) {
      logger.warn({}, `INSECURE: the mode is enforce, but ${weakness}`);
    }
  }
}
