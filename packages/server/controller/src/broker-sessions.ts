import {
  afterPeriod,
  brokerId,
  type BrokerId,
  type Clock,
  CodedError,
  type Logger,
  shape,
  type Shaped,
  type Timer,
  type Timers,
} from "@stratalog/base";
import type { ControllerCommand } from "@stratalog/metadata";
import { type Calls, declareCall, jsonBody } from "@stratalog/raft-host";
import { asControllerError, controllerOf, notVoter } from "./controller-server.ts";
import type { ControllerReplica } from "./metadata-machine.ts";

const RELAY_TIMEOUT_MS = 3_000;

const heartbeatShape = shape.object({
  brokerId: shape.converted(shape.integer(), brokerId, "a broker id"),
  brokerEpoch: shape.integer(0),
  /** The broker stops gracefully: it is fenced immediately, so that clients are not sent to it. */
  isStopping: shape.flag,
});
export type Heartbeat = Shaped<typeof heartbeatShape>;

/** The controller's answer to a heartbeat. */
const heartbeatAnswerShape = shape.object({
  /** stale: the broker must register again. */
  status: shape.oneOf(["ok", "stale"]),
  /** Revision of the controller's access state; absent while that is 0. */
  accessRevision: shape.optional(shape.integer(1)),
});

const heartbeatBodies = {
  request: jsonBody(heartbeatShape),
  answer: jsonBody(heartbeatAnswerShape),
};

/** Peer call for a broker's heartbeat to the controller. */
export const CONTROLLER_HEARTBEAT = declareCall({
  method: "controller.heartbeat",
  // A guest's heartbeat is answered as stale, which makes it register.
  callers: "members-and-guests",
  ...heartbeatBodies,
});

/** Peer call that passes a heartbeat on, for a broker that cannot reach the controller. */
export const HEARTBEAT_RELAY = declareCall({
  method: "controller.heartbeat-relay",
  callers: "members",
  ...heartbeatBodies,
});

const SCAN_MS = 500;
/**
 * A scan that is late by this much shows that the controller was blocked and received no
 * heartbeats.
 */
const STALL_MS = 2_000;

export interface BrokerSessionsOptions {
  readonly replica: ControllerReplica;
  /** The command that forms the cluster, submitted while the metadata has no cluster id. */
  readonly formation: Omit<Extract<ControllerCommand, { readonly type: "form-cluster" }>, "type">;
  /** The command that migrates the cluster, submitted while the metadata is below its level. */
  readonly migration: { readonly level: number; nowMs(): number };
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Time without a heartbeat after which a broker is fenced. */
  readonly sessionTimeoutMs: number;
}

/** Hands the heartbeats of brokers to the sessions of the replica that runs here now. */
export function serveHeartbeats(calls: Calls, current: () => BrokerSessions | undefined): void {
  const answer = async (heartbeat: Heartbeat, from: BrokerId) => {
    const sessions = current();
    if (sessions === undefined) throw notVoter();
    if (heartbeat.brokerId !== from) calls.demandMember(from);
    const { accessRevision } = sessions;
    const status = await sessions.heartbeat(heartbeat);
    return { status, ...(accessRevision > 0 && { accessRevision }) };
  };
  CONTROLLER_HEARTBEAT.serve(calls, answer);
  HEARTBEAT_RELAY.serve(calls, (heartbeat, from) => {
    const controller = current()?.otherController;
    if (controller === undefined) return answer(heartbeat, from);
    return CONTROLLER_HEARTBEAT.relayTo(controller, { timeoutMs: RELAY_TIMEOUT_MS });
  });
}

/**
 * Fences brokers whose heartbeats stop: marks them in the metadata, so that clients are not sent to
 * them. Fencing moves no leadership; Raft elections do that. Heartbeat times are only in the memory
 * of the controller's leader, so after a failover every broker gets a full session.
 */
export class BrokerSessions {
  readonly #options: BrokerSessionsOptions;
  readonly #lastHeartbeatMs = new Map<BrokerId, number>();
  #scanTimer: Timer | undefined;
  #lastScanMs = 0;
  #isLeading = false;

  constructor(options: BrokerSessionsOptions) {
    this.#options = options;
    options.replica.onRoleChange(({ role }) => this.#becomeLeading(role === "leader"));
  }

  get accessRevision(): number {
    return this.#options.replica.state.access.revision;
  }

  /** The controller, when this voter knows it and is not it. */
  get otherController(): BrokerId | undefined {
    const { replica } = this.#options;
    return replica.isLeader ? undefined : controllerOf(replica);
  }

  stop(): void {
    this.#becomeLeading(false);
  }

  #becomeLeading(isLeading: boolean): void {
    if (isLeading === this.#isLeading) return;
    this.#isLeading = isLeading;
    this.#lastHeartbeatMs.clear();
    this.#scanTimer?.cancel();
    this.#lastScanMs = this.#options.clock.monotonicMs();
    if (isLeading) this.#scanTimer = this.#options.timers.after(0, () => this.#scanAndRepeat());
  }

  #scanAndRepeat(): void {
    if (!this.#isLeading) return;
    this.#scan();
    this.#scanTimer = afterPeriod(this.#options.timers, SCAN_MS, () => this.#scanAndRepeat());
  }

  #scan(): void {
    const { replica, clock, sessionTimeoutMs, formation, migration, logger } = this.#options;
    if (replica.state.clusterId === undefined) {
      this.#submit({ type: "form-cluster", ...formation });
    } else if (replica.state.featureLevel < migration.level) {
      this.#submit({ type: "migrate", level: migration.level, nowMs: migration.nowMs() });
    }
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#lastScanMs > SCAN_MS + STALL_MS) this.#lastHeartbeatMs.clear();
    this.#lastScanMs = nowMs;
    for (const { brokerId: id, brokerEpoch, isFenced } of replica.state.brokers.values()) {
      if (isFenced) continue;
      const lastHeartbeatMs = this.#lastHeartbeatMs.get(id);
      if (lastHeartbeatMs === undefined) this.#lastHeartbeatMs.set(id, nowMs);
      else if (nowMs - lastHeartbeatMs > sessionTimeoutMs) {
        logger.warn(
          { peer: id, silentMs: Math.round(nowMs - lastHeartbeatMs) },
          "broker is fenced",
        );
        this.#submit({ type: "fence-broker", brokerId: id, brokerEpoch });
      }
    }
  }

  /** Handles a heartbeat. Rejects with NOT_CONTROLLER. */
  async heartbeat(heartbeat: Heartbeat): Promise<"ok" | "stale"> {
    const { replica, clock } = this.#options;
    const { isStopping, brokerId: id, brokerEpoch } = heartbeat;
    if (!replica.isLeader) throw asControllerError(new CodedError("NOT_LEADER", ""), replica);
    const registration = replica.state.brokers.get(id);
    if (registration?.brokerEpoch !== brokerEpoch) return "stale";
    this.#lastHeartbeatMs.set(id, clock.monotonicMs());
    // Fences a stopping broker, and unfences a running one, unless that is done already.
    if (registration.isFenced !== isStopping) {
      const type = isStopping ? "fence-broker" : "unfence-broker";
      try {
        await replica.submit({ type, brokerId: id, brokerEpoch });
      } catch (error) {
        throw asControllerError(error, replica);
      }
    }
    return "ok";
  }

  /** Submits a command of the controller's own. The next scan retries a failed one. */
  #submit(command: ControllerCommand): void {
    this.#options.replica.submit(command).catch((error: unknown) => {
      this.#options.logger.debug(
        { command: command.type, error },
        "an internal command of the controller failed",
      );
    });
  }
}
