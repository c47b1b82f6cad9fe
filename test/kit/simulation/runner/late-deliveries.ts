import { decodeRequest, decodeResponse, PEER_MESSAGE } from "@stratalog/raft-host/testing";
import type { Step, World } from "./world.ts";

interface Held {
  readonly client: string | undefined;
  /** Calls that end a transaction and must pass before it is due. */
  endCount: number;
  readonly deliver: () => void;
}

const HELD_MS_MAX = 2_500;
const REPEATED_ANNOUNCEMENTS_MAX = 4;

/** Holds messages back, and delivers each at some step one or two transactions later. */
export class LateDeliveries {
  readonly #world: World;
  readonly #held = new Set<Held>();
  /** The methods of unanswered calls between brokers, by caller and correlation. */
  readonly #methods = new Map<string, string>();
  /** Each delivers one of the announcements so far again. */
  readonly #announcements: (() => void)[] = [];

  constructor(world: World) {
    this.#world = world;
    world.onStep((step) => this.#releaseAt(step));
    world.onStep(({ name }) => name === "endTransaction answered" && this.#repeatAnnouncements());
    world.cluster.network.detour = (from, to, { kind, payload }, deliver) => {
      const name = this.#nameOf(from, to, kind, payload);
      if (name === undefined) return false;
      world.step({ name, brokers: [from, to] });
      if (name === "transaction.announce") this.#announcements.push(deliver);
      return this.isDue() && this.#delayCall(`${name} ${from} to ${to}`, deliver);
    };
  }

  /** Draws whether something goes wrong with the next message. */
  isDue(): boolean {
    const { isStormy, dice, plan } = this.#world;
    return isStormy && plan.lateOdds !== undefined && dice.oneIn(plan.lateOdds);
  }

  /** With `client` only that one's transactions count. */
  hold(what: string, name: string, deliver: () => void, client?: string): void {
    const { cluster, coverage, dice, kernel } = this.#world;
    cluster.note(`held back: ${name}`);
    const held: Held = {
      client,
      endCount: 1 + dice.below(2),
      deliver: () => {
        if (!this.#held.delete(held)) return;
        cluster.note(`delivered late: ${name}`);
        coverage.add(what);
        deliver();
      },
    };
    this.#held.add(held);
    kernel.schedule(dice.below(HELD_MS_MAX), held.deliver);
  }

  releaseAll(): void {
    for (const { deliver } of this.#held) deliver();
  }

  #releaseAt({ name, client }: Step): void {
    const { dice, kernel } = this.#world;
    for (const held of this.#held) {
      if (held.client !== undefined && held.client !== client) continue;
      if (held.endCount <= 0 && dice.oneIn(3)) kernel.schedule(dice.below(10), held.deliver);
      if (name === "endTransaction") held.endCount--;
    }
  }

  /** A late announcement does most harm in the short time between two transactions. */
  #repeatAnnouncements(): void {
    const { coverage, dice, isStormy, kernel, plan } = this.#world;
    if (!isStormy || plan.lateOdds === undefined || dice.oneIn(3)) return;
    for (const deliver of this.#announcements.slice(-REPEATED_ANNOUNCEMENTS_MAX)) {
      coverage.add("repeated announcement");
      kernel.schedule(0, deliver);
    }
  }

  /** Returns whether the network is rid of the message. If not, it arrives twice. */
  #delayCall(name: string, deliver: () => void): boolean {
    const { dice, kernel } = this.#world;
    if (dice.oneIn(3)) {
      kernel.schedule(dice.below(dice.pick([20, 300])), deliver);
      return true;
    }
    this.hold("late call of a broker", name, deliver);
    return name.endsWith("answered") || dice.oneIn(2);
  }

  /** Undefined for a message that is not about transactions. */
  #nameOf(from: number, to: number, kind: number, payload: Uint8Array): string | undefined {
    if (kind === PEER_MESSAGE.request) {
      const { correlation, method } = decodeRequest(payload);
      if (!method.startsWith("transaction.")) return undefined;
      this.#methods.set(`${from} ${correlation}`, method);
      return method;
    }
    if (kind !== PEER_MESSAGE.response) return undefined;
    const method = this.#methods.get(`${to} ${decodeResponse(payload).correlation}`);
    return method && `${method} answered`;
  }
}
