import {
  type BrokerId,
  decodeJson,
  encodeJson,
  shape,
  type Timer,
  type Timers,
} from "@stratalog/base";
import type { PeerHub } from "@stratalog/raft-host";
import { type Confirmation, confirmationShape } from "./confirmation.ts";
import type { StoredMarks } from "./stored-marks.ts";
import type { Witness } from "./witness.ts";

const TOPIC = "confirmed";
const messageShape = shape.object({
  marks: shape.list(confirmationShape),
  storedMarks: shape.optional(shape.list(confirmationShape)),
  rolledBack: shape.optional(shape.list(shape.text)),
});
/** Pause between two confirmations of a busy broker. What it syncs in one has no witness yet. */
const PAUSE_MS = 50;
/** Marks of connected brokers that one broker passes on. Up to five brokers, these are all. */
const NEIGHBOURS_MAX = 4;

export interface ConfirmationGossipOptions {
  readonly self: BrokerId;
  readonly hub: Pick<PeerHub, "gossip" | "listen" | "peersUp">;
  readonly witness: Witness;
  readonly storedMarks: StoredMarks;
  readonly timers: Timers;
  /** Whether this run may count yet. A run that counts displaces an earlier one in the hello. */
  isAdmitted(): boolean;
  /** Called after each message. With `isFinding`, connected peers may have to be refused now. */
  onMarks(from: BrokerId, heard: { readonly isFinding: boolean }): void;
  /** Resolves once the next start will show this run. */
  beginRun(): Promise<void>;
  own(): Confirmation;
}

/**
 * Tells the other brokers how far this one has synced, and hands what they tell to the witness. A
 * broker that connects gets the marks, because it may have been away when they were made.
 */
export class ConfirmationGossip {
  readonly #options: ConfirmationGossipOptions;
  #state: "new" | "beginning" | "confirming" | "stopped" = "new";
  #pause: Timer | undefined;
  #hasNews = false;
  #spreadPause: Timer | undefined;
  #mustSpread = false;

  constructor(options: ConfirmationGossipOptions) {
    this.#options = options;
    const { hub, witness, storedMarks, self } = options;
    hub.gossip.on(TOPIC, (from, body) => {
      const decoded = decodeJson(body, messageShape);
      if (!decoded.ok) return;
      witness.forget(decoded.value.rolledBack ?? []);
      for (const mark of decoded.value.marks) witness.hear(from, mark);
      let isFinding = false;
      for (const mark of decoded.value.storedMarks ?? []) {
        if (mark.brokerId !== self && storedMarks.hear(mark)) isFinding = true;
      }
      // The marks of an older copy would keep its broker's newest directory out.
      const exposed = witness.marks.filter((mark) => storedMarks.exposes(mark));
      witness.forget(exposed.map(({ incarnation }) => incarnation));
      options.onMarks(from, { isFinding });
    });
    hub.listen({ onPeerUp: (peer) => this.#greet([peer]) });
  }

  /** Confirms what is synced now: at once, or at the end of the pause. */
  confirm(): void {
    const { hub, timers } = this.#options;
    if (this.#state === "new") this.#maybeBegin();
    this.#hasNews = true;
    if (this.#state !== "confirming" || this.#pause !== undefined) return;
    this.#hasNews = false;
    hub.gossip.broadcast(TOPIC, encodeJson({ marks: [this.#options.own()] }));
    this.#pause = timers.after(PAUSE_MS, () => {
      this.#pause = undefined;
      if (this.#hasNews) this.confirm();
    });
  }

  /**
   * Tells the marks to all peers. A broker that starts has a finding for each other one, so among
   * many peers it pauses between two rounds.
   */
  spread(): void {
    const { hub, timers } = this.#options;
    this.#mustSpread = this.#spreadPause !== undefined;
    if (this.#mustSpread || this.#state === "stopped") return;
    this.#greet(hub.peersUp().keys());
    if (hub.peersUp().size <= NEIGHBOURS_MAX) return;
    this.#spreadPause = timers.after(PAUSE_MS, () => {
      this.#spreadPause = undefined;
      if (this.#mustSpread) this.spread();
    });
  }

  stop(): void {
    this.#state = "stopped";
    this.#pause?.cancel();
    this.#spreadPause?.cancel();
  }

  #greet(peers: Iterable<BrokerId>): void {
    const { hub, witness } = this.#options;
    if (this.#state === "new") this.#maybeBegin();
    const marks = [
      ...this.#passedMarks(),
      ...(this.#state === "confirming" ? [this.#options.own()] : []),
    ];
    const { rolledBack } = witness;
    const stored = this.#passedStoredMarks();
    const storedMarks = stored.length === 0 ? undefined : stored;
    const body = encodeJson({ marks, storedMarks, rolledBack });
    for (const peer of peers) hub.gossip.tell(peer, TOPIC, body);
  }

  /**
   * All marks of runs that are not connected. A connected run tells its own, so only the brokers
   * that precede it in the ring of ids pass it on, for a peer that cannot reach it. If all did,
   * each start would cost every broker the square of their number.
   */
  #passedMarks(): readonly Confirmation[] {
    const { hub, witness, self } = this.#options;
    const connected = new Set(Array.from(hub.peersUp().values(), (hello) => hello.incarnation));
    const marks = witness.marks.toSorted(
      (a, b) => Number(a.brokerId < self) - Number(b.brokerId < self) || a.brokerId - b.brokerId,
    );
    return [
      ...marks.filter(({ incarnation }) => !connected.has(incarnation)),
      ...marks.filter(({ incarnation }) => connected.has(incarnation)).slice(0, NEIGHBOURS_MAX),
    ];
  }

  /** The stored marks that no mark of this run has outdated. */
  #passedStoredMarks(): readonly Confirmation[] {
    const { storedMarks, witness } = this.#options;
    const best = new Set(storedMarks.mergedWith(witness.marks));
    return storedMarks.valid.filter((mark) => best.has(mark));
  }

  #maybeBegin(): void {
    if (!this.#options.isAdmitted()) return;
    this.#state = "beginning";
    this.#options.beginRun().then(
      () => {
        if (this.#state === "stopped") return;
        this.#state = "confirming";
        this.confirm();
      },
      // The key-value store reports a failed write as fatal by itself.
      () => {},
    );
  }
}
