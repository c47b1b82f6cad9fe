import {
  type AccessChange,
  grantText,
  isTokenId,
  type Operation,
  RateBucket,
} from "@stratalog/access";
import type { Clock, LogFields, Logger } from "@stratalog/base";
import type { AccessHost } from "../ports/access-host.ts";
import type { Lack } from "./access-errors.ts";
import type { Principal } from "./principal.ts";

/** denied: a call was refused. reported: `enforce` would have refused it. */
export type RefusalEvent = "denied" | "reported" | "log-in-failed";

/** The refusals of one user for one reason, on this broker. */
export interface RefusalTally extends Lack {
  readonly event: RefusalEvent;
  readonly user: string;
  /** Address and wall-clock time of the latest refusal. */
  readonly peer: string;
  readonly lastMs: number;
  readonly count: number;
}

/** A topic setting with its old and its new value. */
export interface SettingChange {
  readonly setting: string;
  readonly before: string;
  readonly after: string;
}

interface Entry {
  readonly tally: RefusalTally;
  /** When the entry last got a line, and its count at that time. */
  readonly logged: { readonly atMs: number; readonly count: number };
}

const ENTRIES_MAX = 1_000;
/** Least time between two lines for one entry. */
const REPEAT_MS = 60_000;
/** Bounds the lines of a client that asks for another name each time. */
const LINES_PER_SECOND = 50;

const MESSAGES: Readonly<Record<RefusalEvent, string>> = {
  denied: "access denied",
  reported: "access would be denied in mode enforce",
  "log-in-failed": "authentication failed",
};

/**
 * Logs who changed something and who was refused, and counts refusals. No line has a secret, a
 * verifier or a part of a record.
 */
export class AuditLog {
  /** Totals since the broker's start. */
  readonly counts: Record<RefusalEvent | "changed", number> = {
    denied: 0,
    reported: 0,
    "log-in-failed": 0,
    changed: 0,
  };
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #lines: RateBucket;
  /** In the order of their latest refusal. */
  readonly #entries = new Map<string, Entry>();

  constructor({ logger, time }: AccessHost) {
    this.#logger = logger;
    this.#clock = time.clock;
    this.#lines = new RateBucket(LINES_PER_SECOND, time.clock.monotonicMs());
  }

  /** The latest refusals, the newest first. */
  refusals(): readonly RefusalTally[] {
    return [...this.#entries.values()].map(({ tally }) => tally).toReversed();
  }

  /** Logs the first refusal of a kind at once, and later ones once a minute with their count. */
  refused(event: RefusalEvent, principal: Principal, operation: Operation, lack: Lack): void {
    this.counts[event]++;
    const { user, peer } = principal;
    const { needs } = lack;
    const key = `${event} ${user} ${needs}`;
    const before = this.#entries.get(key);
    const count = (before?.tally.count ?? 0) + 1;
    let logged = before?.logged ?? { atMs: -Infinity, count: 0 };
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - logged.atMs >= REPEAT_MS && this.#lines.waitMs(nowMs) === 0) {
      this.#lines.charge(1, nowMs);
      const fields = {
        event,
        ...callerOf(principal),
        operation,
        needs,
        count: count - logged.count,
      };
      this.#logger.info(fields, MESSAGES[event]);
      logged = { atMs: nowMs, count };
    }
    const tally = { event, user, ...lack, peer, lastMs: this.#clock.wallMs(), count };
    this.#entries.delete(key);
    this.#entries.set(key, { tally, logged });
    if (this.#entries.size <= ENTRIES_MAX) return;
    const [oldest = ""] = this.#entries.keys();
    this.#entries.delete(oldest);
  }

  /** Logs that a client was allowed to manage a topic, a group or the cluster. */
  managed(principal: Principal, operation: Operation, on: string): void {
    this.#logger.info(
      { event: "allowed", ...callerOf(principal), operation, on },
      "access allowed",
    );
  }

  /** Logs a change of access that the controller has committed, or may have. */
  changed(principal: Principal, change: AccessChange, outcome: "done" | "unknown"): void {
    this.counts.changed++;
    const fields = { event: "changed", ...callerOf(principal), change: shown(change), outcome };
    this.#logger.info(fields, "access changed");
  }

  /** Logs a change of a topic's settings that the controller has committed, or may have. */
  altered(
    principal: Principal,
    topic: string,
    changes: readonly SettingChange[],
    outcome: "done" | "unknown",
  ): void {
    const caller = { event: "altered", ...callerOf(principal), operation: "alterTopic" };
    this.#logger.info({ ...caller, topic, changes, outcome }, "topic settings changed");
  }

  /** Logs that a quota has begun to slow a user. */
  slowed(principal: Principal, quota: string): void {
    this.#logger.info(
      { event: "slowed", ...callerOf(principal), quota },
      "a user is throttled by a quota",
    );
  }
}

function callerOf({ user, credential, peer, listener }: Principal): LogFields {
  const by = credential.type === "token" ? `token ${credential.id}` : credential.type;
  return { user, by, peer, listener };
}

/** A change without its verifiers and hashes. */
function shown(change: AccessChange): LogFields {
  return {
    ...change,
    ...("verifiers" in change && { verifiers: change.verifiers.map(({ mechanism }) => mechanism) }),
    ...("token" in change && { token: change.token.id }),
    // People paste the token in place of its id.
    ...("id" in change && !isTokenId(change.id) && { id: "(malformed)" }),
    ...("granted" in change && { granted: change.granted.map(grantText) }),
    ...("revoked" in change && { revoked: change.revoked.map(grantText) }),
  };
}
