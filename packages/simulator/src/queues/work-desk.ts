import type { Clock } from "@stratalog/base";
import type { Settlement, TakenJobs, TakeRequest } from "@stratalog/queues";
import { must } from "../raft/violation.ts";
import type { AnswerRules } from "./answer-rules.ts";
import type { Served } from "./client-link.ts";
import type { Coverage } from "./coverage.ts";
import type { JobLedger } from "./job-ledger.ts";
import { type LockLedger, offsetsOf } from "./lock-ledger.ts";
import type { TopicHistory } from "./topic-history.ts";

/** What the desk needs of its run. */
export interface DeskWorld {
  readonly clock: Clock;
  readonly topic: TopicHistory;
  readonly jobs: JobLedger;
  readonly locks: LockLedger;
  readonly answers: AnswerRules;
  readonly coverage: Coverage;
  readonly isCalm: boolean;
  /** A broker has begun or answered a call: a good moment for a fault. */
  onStep(served: Served): void;
}

/** A take's result, and how long the request waited at the broker. */
export interface Handout {
  readonly taken: TakenJobs;
  readonly waitedMs: number;
}

/** How long a take waits for jobs while there are faults. Afterwards only `onWork` ends a wait. */
const WAIT_MS = 900;

/** Serves workers as a broker's session does, and shows each call and answer to the ledgers. */
export class WorkDesk {
  readonly #world: DeskWorld;

  constructor(world: DeskWorld) {
    this.#world = world;
  }

  async take(served: Served, queue: number, request: TakeRequest): Promise<Handout | undefined> {
    const world = this.#world;
    const arrivedMs = world.clock.monotonicMs();
    const endMs = world.isCalm ? Infinity : arrivedMs + WAIT_MS;
    for (;;) {
      const call = world.locks.beginTake(queue, request.worker);
      const view = world.topic.viewOf(served.member.id).queues.find((q) => q.number === queue);
      const { acknowledgedOffset } = world.answers;
      const { highWatermark } = served.replica;
      const taking = served.queues.take(queue, request);
      if (taking === undefined) {
        if (!(await this.#waitForWork(served, endMs))) return undefined;
        continue;
      }
      must(view?.isPaused === false, `a paused or unknown queue hands out nothing: ${queue}`);
      world.onStep(served);
      const taken = await taking;
      if (taken === undefined) return undefined;
      world.locks.onTaken(call, taken);
      world.answers.checkTaken(queue, request, taken);
      const offsets = taken.jobs.flatMap(offsetsOf);
      const early = offsets.filter((offset) => offset >= highWatermark);
      world.coverage.add("taken before its record committed", early.length);
      const unique = view.isUniqueByKey === true ? offsets : [];
      for (const offset of unique) world.jobs.optionRules.checkStarted(offset, acknowledgedOffset);
      world.onStep(served);
      return { taken, waitedMs: call.calledMs - arrivedMs };
    }
  }

  /** Resolves with whether the lock holds. */
  async renew(served: Served, queue: number, token: number): Promise<boolean> {
    const calledMs = this.#world.clock.monotonicMs();
    const ended = await this.#asLeader(served, served.queues.renew(queue, [token]));
    return this.#noteRenewal(ended.length === 0, token, calledMs);
  }

  /** `token` is that of the lock which the settlement means. */
  async renewByName(
    served: Served,
    queue: number,
    { token, settlement }: { readonly token: number; readonly settlement: Settlement },
  ): Promise<boolean> {
    const calledMs = this.#world.clock.monotonicMs();
    // A late request may find the job under a later lock of the same name.
    const isMeant =
      this.#world.jobs.queueOf(queue)?.jobs.get(settlement.offset)?.lock?.token === token;
    const refused = await this.#asLeader(served, served.queues.settle(queue, [settlement]));
    return isMeant && this.#noteRenewal(refused.length === 0, token, calledMs);
  }

  async settle(served: Served, queue: number, settlements: readonly Settlement[]): Promise<void> {
    const { locks, jobs, answers, coverage } = this.#world;
    for (const settlement of settlements) {
      locks.onSettling(queue, settlement);
      jobs.requests.onSettling(queue, settlement);
    }
    const settling = this.#asLeader(served, served.queues.settle(queue, settlements));
    this.#world.onStep(served);
    const refused = await settling;
    for (const { reason, count } of refused) coverage.add(`settlement ${reason}`, count);
    for (const [index, settlement] of settlements.entries()) {
      for (const offset of offsetsOf(settlement)) {
        const refusal = refused.find((r) => r.index === index && offsetsOf(r).includes(offset));
        answers.checkSettled(queue, { ...settlement, offset, count: 1 }, refusal?.reason);
      }
    }
  }

  async giveBack(
    served: Served,
    queue: number,
    { worker, action }: { readonly worker: string; readonly action: "retry" | "release" },
  ): Promise<void> {
    const { locks, jobs } = this.#world;
    locks.onGivingBack(worker);
    const tokens = jobs.tokensHeldBy(queue, worker);
    jobs.requests.onGivingBack(worker, action);
    await served.queues.giveBack(queue, worker, action);
    const left = jobs.tokensHeldBy(queue, worker).filter((token) => tokens.includes(token));
    must(left.length === 0, `a worker's jobs are given back: ${worker} has ${left.join()}`);
  }

  /** A call that began after a later leader's first commit must fail. */
  async #asLeader<T>({ replica, member }: Served, call: Promise<T>): Promise<T> {
    const isReplaced = replica.isLeader && replica.leaderEpoch < this.#world.jobs.lastTerm;
    if (isReplaced) this.#world.coverage.add("call at a replaced leader");
    const result = await call;
    must(!isReplaced, `a leader that was replaced answers no worker: broker ${member.id}`);
    return result;
  }

  #noteRenewal(isRenewed: boolean, token: number, calledMs: number): boolean {
    this.#world.coverage.add(isRenewed ? "renewed" : "renewal refused");
    if (isRenewed) this.#world.locks.onRenewed(token, calledMs);
    return isRenewed;
  }

  /** Resolves with false at `endMs`. */
  #waitForWork({ queues, member }: Served, endMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (hasWork: boolean): void => {
        unsubscribe();
        resolve(hasWork);
      };
      const unsubscribe = queues.onWork(() => end(true));
      if (endMs === Infinity) return;
      member.node.schedule(endMs - this.#world.clock.monotonicMs(), () => end(false));
    });
  }
}
