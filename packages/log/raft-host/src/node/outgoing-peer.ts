import {
  type BrokerId,
  EQUAL_JITTER,
  jitteredMs,
  type Logger,
  type Random,
  type RefusalLog,
  type Timer,
  type Timers,
} from "@stratalog/base";
import {
  type CopyMemory,
  type Lane,
  LANES,
  type PeerAddress,
  type PeerDownReason,
  type PeerHello,
  type PeerMessageKind,
  type LaneResult,
} from "../ports/peer-link.ts";
import { OutgoingLane, type OutgoingLaneEvents } from "./outgoing-lane.ts";
import type { PeerTls, TcpLimits } from "./tcp-options.ts";

/** Events of an outgoing peer. */
export interface OutgoingPeerEvents {
  onUp(peer: BrokerId, hello: PeerHello): void;
  /** `problem` is the reason of a failed handshake. */
  onDown(peer: BrokerId, reason: PeerDownReason, problem?: string): void;
  onDrained(peer: BrokerId, lane: Lane): void;
  /** Returns why the other side is refused, or undefined to accept it. */
  checkHello(hello: PeerHello): string | undefined;
  /** This side's hello for the next dial. */
  hello(): PeerHello;
}

export interface OutgoingPeerOptions {
  readonly peer: BrokerId;
  readonly address: PeerAddress;
  readonly limits: TcpLimits;
  readonly copyMemory: CopyMemory;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly warnings: RefusalLog;
  readonly tls?: PeerTls | undefined;
  readonly events: OutgoingPeerEvents;
}

/**
 * The connections that this broker dials to one peer, one per lane (class of traffic). A broker
 * sends only on connections that it dialled. So every broker sees for itself when a dial is
 * refused, which proves that the peer's process is dead.
 *
 * The peer is up while the control and the bulk lane are open to the same incarnation (run of the
 * peer's process). When one closes, all are closed. The copy lane, which carries segments to new
 * replicas, is dialled for its first message. Its closing leaves the peer up.
 */
export class OutgoingPeer {
  readonly address: PeerAddress;
  readonly #options: OutgoingPeerOptions;
  readonly #lanes = new Map<Lane, OutgoingLane>();
  readonly #hellos = new Map<Lane, PeerHello>();
  #state: "connecting" | "up" | "waiting" | "stopped" = "waiting";
  #copyLane: OutgoingLane | undefined;
  /** Pings since the copy lane's last message. An idle copy lane is closed. */
  #copyIdlePings = 0;
  #redialTimer: Timer | undefined;
  #redialMs = 0;
  /** Why the first lane closed since the last dial. */
  #attemptReason: PeerDownReason | undefined;
  #problem: string | undefined;
  /** The last report: up, or why the peer is down. */
  #reported: string | undefined;

  constructor(options: OutgoingPeerOptions) {
    this.#options = options;
    this.address = options.address;
  }

  get isUp(): boolean {
    return this.#state === "up";
  }

  /**
   * Dials now unless a connection is open or being dialled. Called at the start, and when the peer
   * dialled this broker.
   */
  dialNow(): void {
    if (this.#state !== "waiting") return;
    this.#redialTimer?.cancel();
    this.#state = "connecting";
    this.#attemptReason = undefined;
    this.#problem = undefined;
    for (const lane of LANES) this.#lanes.set(lane, this.#dial(lane, this.#laneEvents()));
  }

  send(lane: Lane, kind: PeerMessageKind, parts: readonly Uint8Array[]): LaneResult {
    if (this.#state !== "up") return "down";
    if (lane !== "copy") return this.#lanes.get(lane)?.send(kind, parts) ?? "down";
    this.#copyIdlePings = 0;
    this.#copyLane ??= this.#dialCopyLane();
    return this.#copyLane.send(kind, parts);
  }

  ping(): void {
    for (const lane of this.#lanes.values()) lane.ping();
    if (++this.#copyIdlePings > this.#options.limits.idlePingCount) this.#closeCopyLane();
    this.#copyLane?.ping();
  }

  /** The other end's hello; undefined while it is not up. */
  get liveHello(): PeerHello | undefined {
    return this.isUp ? this.#hellos.get("control") : undefined;
  }

  /**
   * Closes the connections when the peer's hello is no longer accepted. The peer is dialled again.
   */
  checkAgain(): void {
    const hello = this.liveHello;
    const problem = hello && this.#options.events.checkHello(hello);
    if (problem !== undefined) this.#closeLanes("rejected", problem);
  }

  /** Closes all connections for good; no event follows. */
  stop(): void {
    this.#state = "stopped";
    this.#redialTimer?.cancel();
    this.#closeLanes("closed");
  }

  #dial(lane: Lane, events: OutgoingLaneEvents): OutgoingLane {
    const { limits, timers, logger, warnings, address, tls } = this.#options;
    const hello = this.#options.events.hello();
    const shared = { lane, address, hello, limits, timers, logger, warnings, tls };
    const memory = lane === "copy" ? this.#options.copyMemory : undefined;
    return new OutgoingLane({ ...shared, memory, events });
  }

  #dialCopyLane(): OutgoingLane {
    const lane = this.#dial("copy", {
      ...this.#laneEvents(),
      onOpen: () => {},
      onClosed: () => {
        if (this.#copyLane === lane) this.#copyLane = undefined;
      },
    });
    return lane;
  }

  #closeCopyLane(): void {
    this.#copyLane?.close("closed");
    this.#copyLane = undefined;
  }

  #laneEvents(): OutgoingLaneEvents {
    const { peer, events } = this.#options;
    return {
      onOpen: (lane, hello) => this.#handleOpen(lane, hello),
      onClosed: (lane, reason, problem) => this.#handleClosed(lane, reason, problem),
      onDrained: (lane) => {
        if (this.#state === "up") events.onDrained(peer, lane);
      },
      checkWelcome: (hello) => {
        if (hello.brokerId !== peer) return `broker ${hello.brokerId} answers for ${peer}`;
        return events.checkHello(hello);
      },
    };
  }

  #handleOpen(lane: Lane, hello: PeerHello): void {
    if (this.#state !== "connecting") return;
    this.#hellos.set(lane, hello);
    const [control, bulk] = [this.#hellos.get("control"), this.#hellos.get("bulk")];
    if (control === undefined || bulk === undefined) return;
    if (control.incarnation !== bulk.incarnation) {
      // The peer restarted between the two dials.
      this.#closeLanes("closed");
      return;
    }
    this.#state = "up";
    this.#redialMs = 0;
    this.#reported = "up";
    this.#options.events.onUp(this.#options.peer, hello);
  }

  #handleClosed(lane: Lane, reason: PeerDownReason, problem?: string): void {
    this.#lanes.delete(lane);
    this.#hellos.delete(lane);
    if (this.#state === "stopped") return;
    const wasUp = this.#state === "up";
    // The lane that failed first has the reason; the other one was only closed with it.
    this.#attemptReason ??= reason;
    this.#problem ??= problem;
    this.#state = "connecting";
    this.#closeLanes(reason);
    if (wasUp) this.#report(this.#attemptReason);
    if (this.#lanes.size === 0) this.#handleAllClosed(wasUp);
  }

  #handleAllClosed(wasUp: boolean): void {
    const reason = this.#attemptReason ?? "closed";
    if (!wasUp) this.#report(reason);
    this.#state = "waiting";
    const delayMs = this.#redialMs;
    const { limits, random, timers } = this.#options;
    this.#redialMs = Math.min(limits.redialMaxMs, Math.max(limits.redialMinMs, delayMs * 2));
    if (reason === "rejected") this.#redialMs = limits.redialMaxMs;
    // Half of the pause is random, so that many brokers do not dial one at the same moment.
    const pauseMs = jitteredMs(delayMs, EQUAL_JITTER, random);
    this.#redialTimer = timers.after(pauseMs, () => this.dialNow());
  }

  #closeLanes(reason: PeerDownReason, problem?: string): void {
    for (const lane of this.#lanes.values()) lane.close(reason, problem);
    this.#closeCopyLane();
  }

  #report(reason: PeerDownReason): void {
    const report = `${reason} ${this.#problem ?? ""}`;
    if (this.#reported === report) return;
    this.#reported = report;
    this.#options.events.onDown(this.#options.peer, reason, this.#problem);
  }
}
