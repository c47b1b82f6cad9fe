import { CodedError, type Logger, type RefusalLog, type Timer, type Timers } from "@stratalog/base";
import type { Socket } from "node:net";
import { TLS_MISMATCH } from "../core/handshake.ts";
import { MessageBatch, PING_KIND } from "../core/message-framing.ts";
import type {
  CopyMemory,
  Lane,
  PeerAddress,
  PeerDownReason,
  PeerHello,
  PeerMessageKind,
} from "../ports/peer-link.ts";
import { explainCertificateError } from "./certificate-refusal.ts";
import { dialPeer } from "./dial-peer.ts";
import { type ReadHandshake, readHandshake } from "./read-handshake.ts";
import type { PeerTls, TcpLimits } from "./tcp-options.ts";

/** Events of an outgoing lane. */
export interface OutgoingLaneEvents {
  onOpen(lane: Lane, hello: PeerHello): void;
  /** Called once when the connection has ended. `problem` is the reason of a failed handshake. */
  onClosed(lane: Lane, reason: PeerDownReason, problem?: string): void;
  onDrained(lane: Lane): void;
  /** Returns why the other side is refused, or undefined to accept it. */
  checkWelcome(hello: PeerHello): string | undefined;
}

export interface OutgoingLaneOptions {
  readonly lane: Lane;
  readonly address: PeerAddress;
  readonly hello: PeerHello;
  readonly limits: TcpLimits;
  /** The pool to which message buffers return once the kernel has taken their bytes. */
  readonly memory: CopyMemory | undefined;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly warnings: RefusalLog;
  readonly tls?: PeerTls | undefined;
  readonly events: OutgoingLaneEvents;
}

type LaneState = "greeting" | "open" | "closed";

/**
 * A ping that is queued behind other bytes counts as this fraction of an unanswered ping. Counted
 * in full, pings would close a slow connection in the middle of a large snapshot. On the control
 * lane they always count in full, so a dead peer is still detected in time.
 */
const QUEUED_PING = 0.1;
/** What OpenSSL, depending on its version, makes of an answer that is not TLS. */
const NOT_TLS = /wrong version number|packet length too long/i;
/** An unused lane other than the control lane sends one of so many pings. Each wakes two brokers. */
const UNUSED_PING_INTERVALS = 10;

/**
 * One connection that this broker dialled, for the messages of one lane (class of traffic: control,
 * bulk or copy). Messages of one turn leave in one vectored write. The other end sends only its
 * handshake and answers to pings.
 *
 * Invariant: bytes not yet taken by the kernel ≤ the lane's budget plus one message.
 */
export class OutgoingLane {
  readonly #options: OutgoingLaneOptions;
  readonly #budgetBytes: number;
  readonly #socket: Socket;
  readonly #handshakeTimer: Timer;
  readonly #batch = new MessageBatch();
  #state: LaneState = "greeting";
  #downReason: PeerDownReason = "closed";
  #problem: string | undefined;
  #bytesInFlight = 0;
  #isFlushScheduled = false;
  /** `send` returned "full": `onDrained` is due once half of the budget is free. */
  #isBlocked = false;
  #unansweredPings = 0;
  /** Pings to leave out, unless a message is sent first. */
  #spareIntervals = 0;

  constructor(options: OutgoingLaneOptions) {
    this.#options = options;
    const { limits, lane, address, timers, tls } = options;
    this.#budgetBytes = limits[`${lane}BytesMax`];
    this.#socket = dialPeer(address, tls, { type: "hello", lane, hello: options.hello });
    this.#handshakeTimer = timers.after(limits.handshakeTimeoutMs, () => this.close("silent"));
    readHandshake(this.#socket, (answer) => this.#handleHandshake(answer));
    this.#socket.on("error", (error) => this.#handleError(error));
    this.#socket.on("close", () => this.#handleClose());
  }

  get isOpen(): boolean {
    return this.#state === "open";
  }

  /** Queues one message for this turn's write, or for the end of the handshake. */
  send(kind: PeerMessageKind, parts: readonly Uint8Array[]): "sent" | "full" | "down" {
    if (this.#state === "closed") return "down";
    let payloadBytes = 0;
    for (const part of parts) payloadBytes += part.byteLength;
    if (payloadBytes >= this.#options.limits.messageBytesMax) {
      const limit = this.#options.limits.messageBytesMax;
      throw new CodedError("MESSAGE_TOO_LARGE", `peer message over ${limit} bytes`);
    }
    // The new message's size is left out, or a large message would never fit into a busy lane.
    if (this.#bytesInFlight + this.#batch.sizeBytes >= this.#budgetBytes) {
      this.#isBlocked = true;
      return "full";
    }
    this.#batch.add(kind, parts, payloadBytes);
    this.#spareIntervals = 0;
    this.#scheduleFlush();
    return "sent";
  }

  /** Sends a ping, or closes the connection when too many were not answered. */
  ping(): void {
    if (this.#state !== "open") return;
    // Silence is counted in pings, not in time, so a pause of this process is not blamed on the
    // peer.
    if (this.#unansweredPings >= this.#options.limits.silentPingCount) {
      this.close("silent");
      return;
    }
    const isControl = this.#options.lane === "control";
    const isQueued = !isControl && this.#bytesInFlight > 0;
    if (!isQueued && this.#unansweredPings === 0 && this.#spareIntervals-- > 0) return;
    this.#spareIntervals = isControl ? 0 : UNUSED_PING_INTERVALS - 1;
    this.#unansweredPings += isQueued ? QUEUED_PING : 1;
    this.#batch.add(PING_KIND, [], 0);
    this.#scheduleFlush();
  }

  /** Ends the connection; `onClosed` follows with the same arguments. */
  close(reason: PeerDownReason, problem?: string): void {
    if (this.#state === "closed") return;
    this.#downReason = reason;
    this.#problem = problem;
    this.#socket.destroy();
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#options.timers.endOfStep(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushScheduled = false;
    if (this.#state !== "open") return;
    const bytes = this.#batch.sizeBytes;
    const chunks = this.#batch.take();
    this.#bytesInFlight += bytes;
    writeTogether(this.#socket, chunks, () => this.#handleWritten(chunks, bytes));
  }

  #handleWritten(chunks: readonly Uint8Array[], bytes: number): void {
    const { memory } = this.#options;
    if (memory !== undefined) for (const chunk of chunks) memory.giveBack(chunk);
    this.#bytesInFlight -= bytes;
    const pendingBytes = this.#bytesInFlight + this.#batch.sizeBytes;
    if (!this.#isBlocked || this.#state !== "open" || pendingBytes > this.#budgetBytes / 2) return;
    this.#isBlocked = false;
    this.#options.events.onDrained(this.#options.lane);
  }

  #handleHandshake(answer: ReadHandshake): void {
    const problem = this.#findProblem(answer);
    if (answer.type === "welcome" && !problem) {
      this.#state = "open";
      this.#socket.on("data", () => (this.#unansweredPings = 0)).resume();
      this.#handshakeTimer.cancel();
      if (this.#batch.sizeBytes > 0) this.#scheduleFlush();
      this.#options.events.onOpen(this.#options.lane, answer.hello);
      return;
    }
    this.#reject(problem);
  }

  #reject(problem: string | undefined): void {
    const { address, warnings } = this.#options;
    // The key is the problem alone: all peers may refuse this broker for the same reason.
    warnings.warn(`${problem}`, { ...address, problem }, "peer handshake failed");
    this.close("rejected", problem);
  }

  #findProblem(handshake: ReadHandshake): string | undefined {
    if (handshake.type === "malformed") return handshake.reason;
    if (handshake.type === "refusal") {
      // This side's own objection comes first: a broker that was started with another cluster's
      // directory must find that out, even when the peer refuses it.
      const { hello, reason } = handshake;
      return (hello && this.#options.events.checkWelcome(hello)) ?? reason;
    }
    if (handshake.type !== "welcome") return "both sides dialled on one connection";
    return this.#options.events.checkWelcome(handshake.hello);
  }

  #handleError(error: Error): void {
    const code = "code" in error ? String(error.code) : "";
    // Only the host of a dead process refuses. An unreachable host proves nothing about the
    // process.
    if (code === "ECONNREFUSED") this.#downReason = "refused";
    else if (NOT_TLS.test(error.message)) this.#reject(TLS_MISMATCH);
    else if (isTlsFailure(error, code)) {
      this.#downReason = "rejected";
      this.#problem = error.message;
      const { address, warnings } = this.#options;
      const reason = `${address.host}:${address.port} ${error.message}`;
      const problem = `${error.message} (${explainCertificateError(code)})`;
      warnings.warn(reason, { ...address, problem }, "peer TLS handshake failed");
    } else if (code !== "ECONNRESET" && code !== "EPIPE") this.#downReason = "silent";
    this.#options.logger.debug({ ...this.#options.address, code }, "peer connection failed");
  }

  #handleClose(): void {
    this.#state = "closed";
    this.#handshakeTimer.cancel();
    this.#options.events.onClosed(this.#options.lane, this.#downReason, this.#problem);
  }
}

/** Writes chunks with one system call. A single chunk skips the stream's queue. */
function writeTogether(socket: Socket, chunks: readonly Uint8Array[], onWritten: () => void): void {
  const last = chunks.length - 1;
  if (last > 0) socket.cork();
  chunks.forEach((chunk, at) => socket.write(chunk, at === last ? onWritten : undefined));
  if (last > 0) socket.uncork();
}

/** Whether certificates or protocols do not match. A broken connection is no TLS failure. */
function isTlsFailure(error: Error, code: string): boolean {
  if (code === "EPROTO") return true;
  // An error of the system has the name of its call, or combines the errors of several addresses.
  const isOfNetwork = "syscall" in error || error.name === "AggregateError";
  return !isOfNetwork && code !== "ECONNRESET" && code !== "EPIPE";
}
