import { setTimeout as delay } from "node:timers/promises";
import { present, type Random } from "@stratalog/base";
import type { HeldRequest, RequestKind } from "./held-requests.ts";
import type { ClientLibrary } from "./client-library.ts";
import type { Stage } from "./stage.ts";

/** Points of a transaction at which its writer has no call in flight. */
const MOMENTS = ["begun", "sent", "sent", "offsets sent", "offsets sent"] as const;
export type Moment = (typeof MOMENTS)[number];
/** The writer goes on after this time, while the broker still works on a late request. */
const ANSWER_MS_MAX = 200;

interface Held {
  readonly request: HeldRequest;
  readonly kind: RequestKind;
  readonly moment: Moment;
  readonly heldAtMs: number;
  transactionsLeft: number;
}

/**
 * Has the network hold one request of a writer back at a time, each kind in turn, and delivers it
 * within the next transaction or the one after it. Every fifth arrives at once, and only its answer
 * is lost.
 */
export class LateRequests {
  readonly #stage: Stage;
  readonly #library: ClientLibrary;
  readonly #writer: string;
  readonly #random: Random;
  #nextKind: number;
  #state: "free" | "ordered" | Held = "free";

  constructor(stage: Stage, library: ClientLibrary, writer: string) {
    this.#stage = stage;
    this.#library = library;
    this.#writer = writer;
    this.#random = stage.random.fork(`late ${writer}`);
    this.#nextKind = this.#random.below(library.requestKinds.length);
  }

  /** Before each transaction. */
  next(): void {
    if (typeof this.#state === "object") this.#state.transactionsLeft--;
    if (this.#state !== "free") return;
    const { history, run } = this.#stage;
    const { name, requestKinds } = this.#library;
    // A run ends only when each kind has been late, so those that have not come first.
    const missing = requestKinds.filter((kind) => history.countOf(`${name} late ${kind}`) === 0);
    const isUrgent = missing.length > 0 && run.calmSinceMs < Infinity;
    if (!isUrgent && this.#random.below(2) > 0) return;
    const kinds = isUrgent ? missing : requestKinds;
    const kind = present(kinds[this.#nextKind++ % kinds.length], "a kind");
    this.#state = "ordered";
    this.#stage.held.holdNext(this.#writer, kind, (request) => this.#take(request, kind));
  }

  async reach(moment: Moment): Promise<void> {
    const held = this.#state;
    if (typeof held !== "object" || held.transactionsLeft > 0) return;
    if (held.transactionsLeft === 0 && held.moment !== moment) return;
    this.#state = "free";
    const { history, run } = this.#stage;
    const { name, exemptKinds } = this.#library;
    if (exemptKinds.includes(held.kind) && run.calmSinceMs > held.heldAtMs) return;
    const details = { writer: this.#writer, kind: held.kind, moment };
    history.note("delivery", details);
    const delivered = held.request.deliver().then((isAnswered) => {
      if (isAnswered) history.note(`${name} late ${held.kind}`, details);
    });
    await Promise.race([delivered, delay(ANSWER_MS_MAX)]);
  }

  #take(request: HeldRequest, kind: RequestKind): void {
    const random = this.#random;
    const details = { writer: this.#writer, kind };
    if (random.below(5) === 0) {
      this.#stage.history.note(`${this.#library.name} lost answer`, details);
      this.#state = "free";
      return void request.deliver();
    }
    this.#stage.history.note("held", details);
    const moment = present(MOMENTS[random.below(MOMENTS.length)], "a moment");
    const heldAtMs = performance.now();
    this.#state = { request, kind, moment, heldAtMs, transactionsLeft: 1 + random.below(2) };
  }
}
