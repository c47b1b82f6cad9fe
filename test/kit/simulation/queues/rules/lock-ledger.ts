import type { Clock } from "@stratalog/base";
import type { JobRange, LockHolder, Settlement, TakenJobs } from "@stratalog/queues";
import { must } from "@stratalog/simulator";

/** A take, at the moment when a broker began to serve it. */
export interface TakeCall {
  readonly queue: number;
  readonly worker: string;
  readonly calledMs: number;
  /** The largest token that any broker had answered with by then. */
  readonly highestToken: number;
}

/** A lock that a broker has sent to a worker. */
interface Told {
  readonly call: TakeCall;
  readonly token: number;
  readonly lockMs: number;
  readonly toldMs: number;
  /** The jobs that the worker has not given up. */
  readonly offsets: Set<number>;
  untilMs: number;
}

/** Every offset of a range. */
export function offsetsOf({ offset, count }: JobRange): number[] {
  return Array.from({ length: count }, (_, at) => offset + at);
}

/**
 * The answers of brokers to workers, by the simulation's own clock and without a look at the log. A
 * lock is promised for its whole time from when a broker began to serve the take or the renewal.
 */
export class LockLedger {
  readonly #clock: Clock;
  readonly #byToken = new Map<number, Told>();
  /** By queue and offset. */
  readonly #byJob = new Map<string, Told[]>();
  /** Locks that an operator has ended. */
  readonly #revoked = new Set<number>();
  /** When the log ended a lock for its time. */
  readonly #expiredMs = new Map<number, number>();
  /** The jobs that their holders have settled, by token and offset. */
  readonly #givenUp = new Set<string>();
  #highestToken = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  beginTake(queue: number, worker: string): TakeCall {
    return { queue, worker, calledMs: this.#clock.monotonicMs(), highestToken: this.#highestToken };
  }

  onTaken(call: TakeCall, { token, lockMs, jobs }: TakenJobs): void {
    const isNew = token > call.highestToken && !this.#byToken.has(token);
    must(isNew, `tokens grow: ${token} after ${call.highestToken}`);
    this.#highestToken = Math.max(this.#highestToken, token);
    const offsets = new Set(jobs.flatMap(offsetsOf).filter((at) => !this.isGivenUp(token, at)));
    const toldMs = this.#clock.monotonicMs();
    const told = { call, token, lockMs, toldMs, offsets, untilMs: call.calledMs + lockMs };
    this.#byToken.set(token, told);
    for (const offset of offsets) {
      this.#byJob.set(`${call.queue} ${offset}`, [...this.#locksOf(call.queue, offset), told]);
    }
    this.#check(told);
  }

  onRenewed(token: number, calledMs: number): void {
    const told = this.#byToken.get(token);
    if (told === undefined) return;
    told.untilMs = Math.max(told.untilMs, calledMs + told.lockMs);
    this.#check(told);
  }

  /** A settlement has reached a broker, so its worker has stopped working on these jobs. */
  onSettling(queue: number, settlement: Settlement): void {
    if (settlement.action === "begin") return;
    for (const offset of offsetsOf(settlement)) {
      if ("token" in settlement.holder) this.#givenUp.add(`${settlement.holder.token} ${offset}`);
      for (const told of this.#locksOf(queue, offset)) {
        if (isHeldBy(settlement.holder, told.token, told.call.worker)) told.offsets.delete(offset);
      }
    }
  }

  /** A worker that takes no more jobs gives back what it has. */
  onGivingBack(worker: string): void {
    for (const told of this.#byToken.values()) {
      if (told.call.worker === worker) told.offsets.clear();
    }
  }

  /** A worker may release a job at a new leader before the old leader has delivered it. */
  isGivenUp(token: number, offset: number): boolean {
    return this.#givenUp.has(`${token} ${offset}`);
  }

  isTold(queue: number, offset: number, token: number): boolean {
    return this.#locksOf(queue, offset).some((told) => told.token === token);
  }

  onRevoked(token: number): void {
    this.#revoked.add(token);
  }

  onExpired(token: number): void {
    if (!this.#expiredMs.has(token)) this.#expiredMs.set(token, this.#clock.monotonicMs());
    const told = this.#byToken.get(token);
    if (told !== undefined) this.#check(told);
  }

  #locksOf(queue: number, offset: number): readonly Told[] {
    return this.#byJob.get(`${queue} ${offset}`) ?? [];
  }

  #check(told: Told): void {
    const expiredMs = this.#expiredMs.get(told.token) ?? Infinity;
    must(
      told.offsets.size === 0 || told.untilMs <= expiredMs,
      `a lock lasts as promised: ${told.token} until ${told.untilMs}, expired at ${expiredMs}`,
    );
    for (const offset of told.offsets) {
      for (const other of this.#locksOf(told.call.queue, offset)) {
        if (other === told) continue;
        const [first, second] = other.token < told.token ? [other, told] : [told, other];
        if (!first.offsets.has(offset) || this.#revoked.has(first.token)) continue;
        must(
          first.untilMs <= second.toldMs,
          `a job has one valid lock: offset ${offset} of queue ${told.call.queue} has ` +
            `${first.token} until ${first.untilMs}, and ${second.token} from ${second.toldMs}`,
        );
      }
    }
  }
}

/** Whether a call's holder means the lock with this token and worker. */
export function isHeldBy(holder: LockHolder, token: number, worker: string): boolean {
  return "token" in holder ? holder.token === token : holder.worker === worker;
}
