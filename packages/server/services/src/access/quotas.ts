import {
  ANONYMOUS_USER,
  managesAccess,
  NEEDS,
  type Operation,
  type Quota,
  type Rate,
  RateBucket,
} from "@stratalog/access";
import { type Clock, CodedError, sleep, type Time, type Timers } from "@stratalog/base";
import type { Call } from "../call.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type { AuditLog } from "./audit-log.ts";
import type { Principal } from "./principal.ts";
import { QuotaPause, RECHECK_MS } from "./quota-pause.ts";

/** A user counts as slowed for this long after a wait. */
const SLOWED_MS = 60_000;

/** Calls of one user that may wait for its quota. Each holds its request in memory. */
const WAITING_CALLS_MAX = 64;

/** What one user takes of this broker. A rate is measured only while it has a limit. */
export interface QuotaUsage {
  readonly user: string;
  readonly used: Quota;
  readonly isSlowed: boolean;
}

interface Account {
  readonly buckets: Map<Rate, RateBucket>;
  connections: number;
  /** Calls that wait in `run`. */
  waitingCount: number;
  slowedMs: number;
}

/**
 * Counts what each user takes of this broker, over all gateways and in every mode. Services charge
 * bytes and gateways charge requests. A gateway slows a client in its protocol's way for as long as
 * `waitMs` says.
 */
export class Quotas {
  readonly #metadata: ClusterMetadata;
  readonly #audit: AuditLog;
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #accounts = new Map<string, Account>();

  constructor(options: {
    readonly metadata: ClusterMetadata;
    readonly audit: AuditLog;
    readonly time: Time;
  }) {
    this.#metadata = options.metadata;
    this.#audit = options.audit;
    this.#clock = options.time.clock;
    this.#timers = options.time.timers;
  }

  charge(principal: Principal, rate: Rate, amount: number): void {
    this.#bucketOf(principal, rate)?.charge(amount, this.#clock.monotonicMs());
  }

  /** The user's limit per second; infinite without one. */
  perSecond(principal: Principal, rate: Rate): number {
    return this.#limitOf(principal, rate) ?? Infinity;
  }

  /** Charges one request, unless the operation is one that is never slowed. */
  chargeRequest(principal: Principal, operation: Operation): void {
    if (NEEDS[operation].slowedBy.includes("requests")) this.charge(principal, "requests", 1);
  }

  /** How long the user must wait before the next such operation; 0: not at all. */
  waitMs(principal: Principal, operation: Operation): number {
    let longestMs = 0;
    for (const rate of NEEDS[operation].slowedBy) {
      longestMs = Math.max(longestMs, this.#debtMs(principal, rate));
    }
    return longestMs;
  }

  /**
   * Charges a call, and starts its work with the time that is left. A call over a quota waits for
   * up to half of its time. If that is not enough, it fails at once with THROTTLED.
   */
  run<Result>(
    call: Call,
    operation: Operation,
    work: (leftMs: number) => Result | Promise<Result>,
  ): Result | Promise<Result> {
    const { principal, timeoutMs } = call;
    const startMs = this.#clock.monotonicMs();
    const costsBytes = NEEDS[operation].slowedBy.some((rate) => rate !== "requests");
    const after = (waitMs: number, next: (waitedMs: number) => Result | Promise<Result>) =>
      this.#wait(call, waitMs).then(() =>
        next(Math.min(timeoutMs, this.#clock.monotonicMs() - startMs)),
      );
    const attempt = (waitedMs: number): Result | Promise<Result> => {
      const waitMs = this.waitMs(principal, operation);
      if (waitMs === 0) {
        this.chargeRequest(principal, operation);
        return work(timeoutMs - waitedMs);
      }
      const isQueueFull = this.#accountOf(principal).waitingCount >= WAITING_CALLS_MAX;
      if (isQueueFull || waitedMs + waitMs > timeoutMs / 2) {
        const message = `user ${principal.user} is over its quota; try again in ${waitMs} ms`;
        throw new CodedError("THROTTLED", message, { details: { retryAfterMs: waitMs } });
      }
      // Bytes are charged by the work, so the wait is computed again: another call may go first.
      if (costsBytes) return after(Math.min(waitMs, RECHECK_MS), attempt);
      // Other calls pay now and keep their place: busy streams may never leave the debt at 0.
      this.chargeRequest(principal, operation);
      return after(waitMs, (sleptMs) => work(timeoutMs - sleptMs));
    };
    return attempt(0);
  }

  /** The pauses of a stream that opens now. One that opens in debt begins paused. */
  pauseOf(principal: Principal, operation: Operation, onCheck: () => void): QuotaPause {
    return this.#pause(() => this.waitMs(principal, operation), onCheck);
  }

  /** The same for one rate, in a call whose request a gateway has charged already. */
  pauseFor(principal: Principal, rate: Rate, onCheck: () => void): QuotaPause {
    return this.#pause(() => this.#debtMs(principal, rate), onCheck);
  }

  /**
   * Counts a connection until the returned function is called, once. Throws THROTTLED, but not for
   * a client that manages access: it needs a connection to remove the limit.
   */
  connect(principal: Principal): () => void {
    const account = this.#accountOf(principal);
    const limit = this.#limitOf(principal, "connections");
    const isFull = limit !== undefined && account.connections >= limit;
    if (isFull && !managesAccess(this.#metadata.image.access, principal)) {
      this.#noteSlowed(principal, "connections");
      const message = `user ${principal.user} has its quota of ${limit} connections to this broker`;
      throw new CodedError("THROTTLED", message, { details: { retryAfterMs: 1_000 } });
    }
    account.connections++;
    return () => {
      account.connections--;
    };
  }

  usage(): readonly QuotaUsage[] {
    const nowMs = this.#clock.monotonicMs();
    return [...this.#accounts].map(([user, { buckets, connections, slowedMs }]) => {
      const rates = [...buckets].map(([rate, bucket]) => [
        rate,
        Math.round(bucket.usedPerSecond(nowMs)),
      ]);
      const used: Quota = { ...Object.fromEntries(rates), connections };
      return { user, used, isSlowed: nowMs - slowedMs < SLOWED_MS };
    });
  }

  /** Drops the accounts of deleted users. */
  prune(): void {
    const { users } = this.#metadata.image.access;
    for (const name of this.#accounts.keys()) {
      if (name !== ANONYMOUS_USER && !users.has(name)) this.#accounts.delete(name);
    }
  }

  #pause(debtMs: () => number, onCheck: () => void): QuotaPause {
    const pause = new QuotaPause({ clock: this.#clock, timers: this.#timers }, debtMs, onCheck);
    pause.beginIfDue();
    return pause;
  }

  #debtMs(principal: Principal, rate: Rate): number {
    const waitMs = this.#bucketOf(principal, rate)?.waitMs(this.#clock.monotonicMs()) ?? 0;
    if (waitMs > 0) this.#noteSlowed(principal, rate);
    return waitMs;
  }

  async #wait({ principal, signal }: Call, waitMs: number): Promise<void> {
    const account = this.#accountOf(principal);
    account.waitingCount++;
    try {
      await sleep(this.#timers, waitMs, signal);
    } catch {
      throw new CodedError("ABORTED", "the call ended while it waited for its quota");
    } finally {
      account.waitingCount--;
    }
  }

  #limitOf(principal: Principal, limit: keyof Quota): number | undefined {
    const { revision, users, defaultQuota } = this.#metadata.image.access;
    if (revision === 0) return undefined;
    const user = users.get(principal.user) ?? users.get(ANONYMOUS_USER);
    return user?.quota[limit] ?? defaultQuota[limit];
  }

  /** Certificates without a user share the account of anonymous clients. */
  #accountOf({ user }: Principal): Account {
    const name = this.#metadata.image.access.users.has(user) ? user : ANONYMOUS_USER;
    return this.#accounts.getOrInsertComputed(name, () => ({
      buckets: new Map(),
      connections: 0,
      waitingCount: 0,
      slowedMs: -Infinity,
    }));
  }

  /** Undefined without a limit. A changed limit begins without debt. */
  #bucketOf(principal: Principal, rate: Rate): RateBucket | undefined {
    const perSecond = this.#limitOf(principal, rate);
    if (perSecond === undefined) return undefined;
    const { buckets } = this.#accountOf(principal);
    if (buckets.get(rate)?.perSecond !== perSecond) {
      buckets.set(rate, new RateBucket(perSecond, this.#clock.monotonicMs()));
    }
    return buckets.get(rate);
  }

  #noteSlowed(principal: Principal, limit: keyof Quota): void {
    const account = this.#accountOf(principal);
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - account.slowedMs >= SLOWED_MS) this.#audit.slowed(principal, limit);
    account.slowedMs = nowMs;
  }
}
