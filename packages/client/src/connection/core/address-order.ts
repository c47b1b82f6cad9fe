import { type CodedError, SUBCODE } from "@stratalog/base";
import type { GetMetadataResponse } from "@stratalog/protocol";

/** How long a broker that did not answer stays at the end of the list of brokers to try. */
const SUSPECT_MS = 5_000;

/** The order of addresses by what is known of them. Those without a finite rank are not tried. */
const RANKS = {
  good: 0,
  relayed: 1,
  untried: 2,
  failed: 4,
  unproven: Infinity,
  unusable: Infinity,
};
const SUSPECT_RANK = 3;
const HOLD_UP_RANK = 5;
const IN_DOUBT = new Set<Standing>(["untried", "failed", "unproven"]);

/** What is known of an address. An "unproven" one must respond to a probe before it is tried. */
export type Standing = keyof typeof RANKS;

/** How much each sign counts towards reconnecting. A broker that is cut off knows no controller. */
const DOUBT_WEIGHTS = { lookUp: 1, noController: 1, failedRead: 1, lateRead: 3, failedChange: 5 };
const REDIAL = { weight: 5, pauseMs: 1_000 };

/** A sign that the broker at an address may be unable to help. */
export type Doubt = keyof typeof DOUBT_WEIGHTS;

/** The sign that the answer to a lookup gives. */
export function doubtOf(method: PropertyKey, answer: unknown): Doubt {
  const { controllerId } = answer as Partial<GetMetadataResponse>;
  return method === "getMetadata" && controllerId === undefined ? "noController" : "lookUp";
}

/** The sign that a failure gives. Timeouts double, so five of them would take half a minute. */
export function doubtAfter({ code }: CodedError, effect: "read" | "change"): Doubt {
  if (effect === "change") return "failedChange";
  return code === "REQUEST_TIMED_OUT" ? "lateRead" : "failedRead";
}

/** Whether another broker might do better. All report a missing topic, a quota or a restore. */
export function mayBlameBroker({ code, details, retriable, outcomeUnknown }: CodedError): boolean {
  if (code === "UNKNOWN_TOPIC_OR_PARTITION" || code === "THROTTLED") return false;
  return (retriable || outcomeUnknown) && details["subcode"] !== SUBCODE.restoreUnfinished;
}

interface OrderPreference {
  readonly first: string | undefined;
  readonly rotates: boolean;
  readonly standingOf: (address: string) => Standing;
}

/** Decides in which order a call that any broker can serve tries the addresses. */
export class AddressOrder {
  readonly #given: readonly string[];
  /** Address of the broker that answered last. */
  #lastGood: string | undefined;
  /** Number of calls that rotate; decides which broker comes first. */
  #rotation = 0;
  /** When each address last failed to answer. */
  readonly #failedMs = new Map<string, number>();
  /** When each address last held a call up, unless it has answered since. */
  readonly #heldUpMs = new Map<string, number>();
  readonly #doubts = new Map<string, { weight: number; readonly sinceMs: number }>();
  #hadSetback = false;

  constructor(given: readonly string[]) {
    this.#given = given;
  }

  noteAnswer(address: string): void {
    this.#failedMs.delete(address);
    this.#heldUpMs.delete(address);
    this.#lastGood = address;
  }

  noteFailure(address: string, nowMs: number): void {
    this.#failedMs.set(address, nowMs);
    if (this.#lastGood === address) this.#lastGood = undefined;
  }

  /**
   * Notes that a call has ended without an answer, mostly spent on waiting for this address. A call
   * with a short deadline gets no further than a frozen broker, so the next must begin elsewhere.
   */
  noteHoldUp(address: string, nowMs: number): void {
    this.noteFailure(address, nowMs);
    this.#heldUpMs.set(address, nowMs);
  }

  /** A lookup counts as a doubt only after a failure, which stale metadata may have caused. */
  noteSetback(): void {
    this.#hadSetback = true;
  }

  /** Returns whether it is time for a new connection to the address, and then resets its sum. */
  noteDoubt(address: string, doubt: Doubt, nowMs: number): boolean {
    if (doubt === "lookUp") {
      if (!this.#hadSetback) return false;
      this.#hadSetback = false;
    }
    const sum = this.#doubts.get(address) ?? { weight: 0, sinceMs: -Infinity };
    sum.weight += DOUBT_WEIGHTS[doubt];
    const isDue = sum.weight >= REDIAL.weight && nowMs - sum.sinceMs >= REDIAL.pauseMs;
    this.#doubts.set(address, isDue ? { weight: 0, sinceMs: nowMs } : sum);
    return isDue;
  }

  /**
   * Orders the advertised and the given addresses. Those that did not answer recently come late,
   * and those that held a call up come last, in the order in which they did so.
   * `skipped` has those that were put back because they are not known to work.
   */
  candidates(
    advertised: readonly string[],
    { first, rotates, standingOf }: OrderPreference,
    nowMs: number,
  ): { readonly ordered: readonly string[]; readonly skipped: readonly string[] } {
    const shift = rotates && advertised.length > 0 ? this.#rotation++ % advertised.length : 0;
    const rotated = [...advertised.slice(shift), ...advertised.slice(0, shift)];
    const named = [first, rotates ? undefined : this.#lastGood, ...rotated, ...this.#given];
    const all = [...new Set(named.filter((address) => address !== undefined))].map((address) => {
      const standing = standingOf(address);
      const failedMs = this.#failedMs.get(address) ?? Number.NEGATIVE_INFINITY;
      const heldUpMs = this.#heldUpMs.get(address);
      const isWanted = rotates || address === first;
      const rank = RANKS[isWanted && standing === "relayed" ? "good" : standing];
      // A call that wants this address tries it again after a while, and so finds it recovered.
      if (heldUpMs !== undefined && (!isWanted || nowMs - heldUpMs < SUSPECT_MS)) {
        return { address, standing, rank: Math.max(rank, HOLD_UP_RANK), heldUpMs };
      }
      const leastRank = nowMs - failedMs < SUSPECT_MS ? SUSPECT_RANK : 0;
      return { address, standing, rank: Math.max(rank, leastRank), heldUpMs: 0 };
    });
    const usable = all.filter(({ rank }) => Number.isFinite(rank));
    usable.sort((a, b) => a.rank - b.rank || a.heldUpMs - b.heldUpMs);
    return {
      ordered: usable.map(({ address }) => address),
      skipped: all.filter(({ standing }) => IN_DOUBT.has(standing)).map(({ address }) => address),
    };
  }
}
