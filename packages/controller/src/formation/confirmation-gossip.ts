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
import type { Witness } from "./witness.ts";

const TOPIC = "confirmed";
const messageShape = shape.object({
  marks: shape.list(confirmationShape),
  rolledBack: shape.optional(shape.list(shape.text)),
});
/** Pause between two confirmations of a busy broker. What it syncs in one has no witness yet. */
const PAUSE_MS = 50;

export interface ConfirmationGossipOptions {
  readonly hub: Pick<PeerHub, "gossip" | "listen" | "peersUp">;
  readonly witness: Witness;
  readonly timers: Timers;
  /** Whether the cluster's feature level allows confirmations. */
  isAllowed(): boolean;
  /** Resolves once the next start will show this run. */
  beginRun(): Promise<void>;
  own(): Confirmation;
}

/**
 * Tells the other brokers how far this one has synced, and hands what they tell to the witness. A
 * broker that connects gets all marks, because it may have been away when they were made.
 */
export class ConfirmationGossip {
  readonly #options: ConfirmationGossipOptions;
  #state: "new" | "beginning" | "confirming" | "stopped" = "new";
  #pause: Timer | undefined;
  #hasNews = false;

  constructor(options: ConfirmationGossipOptions) {
    this.#options = options;
    const { hub, witness } = options;
    hub.gossip.on(TOPIC, (from, body) => {
      const decoded = decodeJson(body, messageShape);
      if (!decoded.ok) return;
      witness.forget(decoded.value.rolledBack ?? []);
      for (const mark of decoded.value.marks) witness.hear(from, mark);
    });
    hub.listen({ onPeerUp: (peer) => this.#greet(peer) });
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

  /** Tells all marks to all peers. */
  spread(): void {
    for (const peer of this.#options.hub.peersUp().keys()) this.#greet(peer);
  }

  stop(): void {
    this.#state = "stopped";
    this.#pause?.cancel();
  }

  #greet(peer: BrokerId): void {
    const { hub, witness } = this.#options;
    if (this.#state === "new") this.#maybeBegin();
    const marks = [
      ...witness.marks,
      ...(this.#state === "confirming" ? [this.#options.own()] : []),
    ];
    const { rolledBack } = witness;
    if (marks.length > 0) hub.gossip.tell(peer, TOPIC, encodeJson({ marks, rolledBack }));
  }

  #maybeBegin(): void {
    if (this.#options.hub.peersUp().size === 0 || !this.#options.isAllowed()) return;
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
