import type { GroupNumber } from "@stratalog/base";
import { NO_FRAMES, type WireMessage } from "../../core/wire-message.ts";

/**
 * Replicas of this host that stopped for good. When one stops, the other replicas of its group get
 * a `stopped` notice. Later messages to it are answered with the same notice. So a group does not
 * wait for a stopped leader, and can hibernate without a stopped follower.
 */
export class StoppedReplicas {
  readonly #send: (to: number, message: WireMessage) => void;
  /** The number of the stopped replica, by group. */
  readonly #stopped = new Map<GroupNumber, number>();
  /** Messages for replicas that do not run here. */
  strayCount = 0;

  constructor(send: (to: number, message: WireMessage) => void) {
    this.#send = send;
  }

  /** Registers a stopped replica and notifies `others`. */
  add(group: GroupNumber, self: number, others: readonly number[]): void {
    this.#stopped.set(group, self);
    for (const other of others) this.#notify(group, self, other);
  }

  /** The group runs here again, or left this host. */
  drop(group: GroupNumber): void {
    this.#stopped.delete(group);
  }

  /**
   * Handles a message for a replica that does not run here. `hosted` is the number of this host's
   * current replica of the group, if any. Numbers grow with each replacement. So a message to a
   * lower number gets a `stopped` notice. A message to a higher number gets no answer, because that
   * replica may still be opened here.
   */
  answer({ group, message }: WireMessage, hosted: number | undefined): void {
    this.strayCount++;
    const hasStopped = message.to <= (this.#stopped.get(group) ?? 0) || message.to < (hosted ?? 0);
    if (message.type === "stopped" || !hasStopped) return;
    this.#notify(group, message.to, message.from);
  }

  #notify(group: GroupNumber, from: number, to: number): void {
    this.#send(to, { group, message: { type: "stopped", from, to, term: 0 }, frames: NO_FRAMES });
  }
}

/** Messages that a replica sent before it stopped may still arrive for this long. */
const LATE_MESSAGES_MS = 1_000;

/**
 * Replicas of one group that stopped for good, according to their hosts. Their hosts still run, so
 * no closed connection reveals it.
 */
export class StoppedPeers {
  /** Until when messages from before the stop may arrive. Most groups never have one. */
  #untilMs: Map<number, number> | undefined;

  /** Registers a stopped replica; false when it was known. */
  add(replica: number, nowMs: number): boolean {
    this.#untilMs ??= new Map();
    const isNew = !this.#untilMs.has(replica);
    if (isNew) this.#untilMs.set(replica, nowMs + LATE_MESSAGES_MS);
    return isNew;
  }

  has(replica: number): boolean {
    return this.#untilMs?.has(replica) === true;
  }

  /**
   * Whether a message was sent before its replica stopped. A later message means that the replica
   * runs again.
   */
  wasSentBeforeStop(replica: number, nowMs: () => number): boolean {
    const untilMs = this.#untilMs?.get(replica);
    if (untilMs === undefined) return false;
    if (nowMs() < untilMs) return true;
    this.#untilMs?.delete(replica);
    return false;
  }

  /** Forgets the replicas that are no longer members. */
  retain(members: readonly number[]): void {
    for (const replica of this.#untilMs?.keys() ?? []) {
      if (!members.includes(replica)) this.#untilMs?.delete(replica);
    }
  }
}
