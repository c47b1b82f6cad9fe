import { CodedError } from "@stratalog/base";
import type { TopicImage } from "@stratalog/metadata";
import type { PartitionReplica } from "@stratalog/partition";
import {
  type CancelOptions,
  JOB_STATES,
  type JobSelection,
  type JobSelector,
  type PartitionQueues,
  type PeekRequest,
  type Settlement,
  type TakeRequest,
} from "@stratalog/queues";
import { must } from "@stratalog/simulator";
import { overriding } from "./overriding.ts";
import type { QueueWorld } from "./queue-world.ts";
import { offsetsOf } from "./rules/lock-ledger.ts";
import { jobIdsOf } from "./sim-job.ts";

interface ServingReplica {
  readonly machine: { readonly id: number };
  readonly replica: PartitionReplica;
  readonly queues: PartitionQueues;
  readonly topic: TopicImage;
}

/** A replica's queues for its broker's services. The ledgers see each call and its answer. */
export function checkedQueues(run: QueueWorld, at: ServingReplica): PartitionQueues {
  return overriding<PartitionQueues>(at.queues, new CheckedCalls(run, at));
}

class CheckedCalls {
  readonly #run: QueueWorld;
  readonly #at: ServingReplica;

  constructor(run: QueueWorld, at: ServingReplica) {
    this.#run = run;
    this.#at = at;
  }

  take(queue: number, request: TakeRequest) {
    const { locks, answers, jobs, coverage } = this.#run;
    const call = locks.beginTake(queue, request.worker);
    const view = this.#at.topic.queues?.find(({ number }) => number === queue);
    const [{ acknowledgedOffset }, { highWatermark }] = [answers, this.#at.replica];
    const taking = this.#at.queues.take(queue, request);
    if (taking === undefined) return undefined;
    this.#step("take");
    return this.#checked(taking, (taken) => {
      must(view?.isPaused === false, `a paused or unknown queue hands out nothing: ${queue}`);
      if (taken === undefined) return;
      locks.onTaken(call, taken);
      answers.checkTaken(queue, request, taken);
      const offsets = taken.jobs.flatMap(offsetsOf);
      const early = offsets.filter((offset) => offset >= highWatermark);
      coverage.add("taken before its record committed", early.length);
      const unique = view.isUniqueByKey === true ? offsets : [];
      for (const offset of unique) jobs.optionRules.checkStarted(offset, acknowledgedOffset);
      this.#step("take answered", request.worker);
    });
  }

  renew(queue: number, tokens: readonly number[]) {
    const calledMs = this.#run.world.nowMs;
    this.#step("renew");
    return this.#checked(this.#asLeader(this.#at.queues.renew(queue, tokens)), (ended) => {
      for (const token of tokens) this.#noteRenewal(!ended.includes(token), token, calledMs);
    });
  }

  settle(queue: number, settlements: readonly Settlement[]) {
    const { locks, jobs, answers, coverage, world } = this.#run;
    const calledMs = world.nowMs;
    const tokens = settlements.map((s) => jobs.queueOf(queue)?.jobs.get(s.offset)?.lock?.token);
    for (const settlement of settlements) {
      if (settlement.action === "renew" || settlement.action === "progress") continue;
      locks.onSettling(queue, settlement);
      jobs.requests.onSettling(queue, settlement);
    }
    const done = settlements.find(({ action }) => action === "done");
    const worker = done && jobs.queueOf(queue)?.jobs.get(done.offset)?.lock?.worker;
    this.#step(done === undefined ? "settle" : "done", worker);
    return this.#checked(this.#asLeader(this.#at.queues.settle(queue, settlements)), (refused) => {
      for (const { reason, count } of refused) coverage.add(`settlement ${reason}`, count);
      for (const [index, settlement] of settlements.entries()) {
        const own = refused.filter((refusal) => refusal.index === index);
        const { action } = settlement;
        if (action === "renew") this.#noteRenewal(own.length === 0, tokens[index] ?? 0, calledMs);
        if (action === "renew" || action === "progress") continue;
        for (const offset of offsetsOf(settlement)) {
          const reason = own.find((refusal) => offsetsOf(refusal).includes(offset))?.reason;
          answers.checkSettled(queue, { ...settlement, offset, count: 1 }, reason);
        }
      }
    });
  }

  giveBack(queue: number, worker: string, action: "retry" | "release") {
    const { locks, jobs, coverage } = this.#run;
    const tokens = jobs.tokensHeldBy(queue, worker);
    locks.onGivingBack(worker);
    jobs.requests.onGivingBack(worker, action);
    return this.#checked(this.#at.queues.giveBack(queue, worker, action), () => {
      const left = jobs.tokensHeldBy(queue, worker).filter((token) => tokens.includes(token));
      must(left.length === 0, `a worker's jobs are given back: ${worker} has ${left.join()}`);
      coverage.add("given back by name");
    });
  }

  revive(queue: number, selection: JobSelection) {
    return this.#change("revive", queue, selection);
  }

  purge(queue: number, selection: JobSelection) {
    return this.#change("purge", queue, selection);
  }

  cancel(queue: number, offset: number) {
    return this.#cancel(queue, offset, () => this.#at.queues.cancel(queue, offset));
  }

  cancelJobs(queue: number, job: JobSelector, options: CancelOptions) {
    must(typeof job === "number", "the operator cancels jobs by their addresses");
    // A job that has left its lock before its abort is simply cancelled.
    const cancel = () =>
      this.#cancel(queue, job, () => this.#at.queues.cancelJobs(queue, job, options));
    if (options.aborts !== true) return cancel();
    this.#step("abort", this.#run.jobs.queueOf(queue)?.jobs.get(job)?.lock?.worker);
    const selection = { states: ["locked"], fromOffset: job, endOffset: job + 1 } as const;
    return this.#run.jobs.requests.carryOut({ type: "abort", queue, selection }, cancel);
  }

  reset(queue: number, offset: number) {
    const order = { type: "reset", queue, offset } as const;
    return this.#run.jobs.requests.carryOut(order, () => this.#at.queues.reset(queue, offset));
  }

  describe(queue: number) {
    const { jobs, answers } = this.#run;
    const { acknowledgedOffset } = answers;
    return this.#checked(this.#at.queues.describe(queue), ({ endOffset, doneOffset }) => {
      must(endOffset >= acknowledgedOffset, `counts have what was acknowledged: ${endOffset}`);
      for (let offset = 0; offset < doneOffset; offset++) {
        must(jobs.hasFinished(queue, offset), `jobs below the done offset are done: ${offset}`);
      }
    });
  }

  peek(queue: number, request: PeekRequest) {
    return this.#checked(this.#at.queues.peek(queue, request), (peeked) => {
      for (const [offset, id] of peeked.batches.flatMap(jobIdsOf)) {
        const isListed = peeked.jobs.some((job) => job.offset === offset);
        const isRight = isListed && this.#run.jobs.stored[offset]?.id === id;
        must(isRight, `a list has the records of its jobs: offset ${offset}`);
      }
    });
  }

  #change(type: "revive" | "purge", queue: number, selection: JobSelection): Promise<number> {
    const { requests } = this.#run.jobs;
    const call = (): Promise<number> => this.#at.queues[type](queue, selection);
    const changing =
      selection.isDryRun === true ? call() : requests.carryOut({ type, queue, selection }, call);
    return this.#checked(changing, (count) => {
      must(count <= (selection.maxJobs ?? Infinity), `${type} keeps its limit: ${count}`);
    });
  }

  #cancel<T extends string>(queue: number, offset: number, call: () => Promise<T>): Promise<T> {
    const { jobs, answers } = this.#run;
    const isStored = offset < answers.acknowledgedOffset;
    const selection = { states: JOB_STATES, fromOffset: offset, endOffset: offset + 1 };
    const cancelling = jobs.requests.carryOut({ type: "purge", queue, selection }, call);
    return this.#checked(cancelling, (result) => {
      if (result !== "cancelled" && !(result === "not-found" && isStored)) return;
      const isGone = jobs.hasFinished(queue, offset) || offset < jobs.logStartOffset;
      must(isGone, `"${result}" is true: offset ${offset} of queue ${queue}`);
    });
  }

  /** A call that began after a later leader's first commit must fail. */
  #asLeader<T>(call: Promise<T>): Promise<T> {
    const { replica, machine } = this.#at;
    if (!replica.isLeader || replica.leaderEpoch >= this.#run.jobs.lastTerm) return call;
    this.#run.coverage.add("call at a replaced leader");
    return this.#checked(call, () => {
      must(false, `a leader that was replaced answers no worker: broker ${machine.id}`);
    });
  }

  /** Returns the same promise, so that the check changes nothing in the order of the broker's work. */
  #checked<T>(call: Promise<T>, check: (answer: T) => void): Promise<T> {
    call.then(
      (answer) => this.#run.judge(() => check(answer)),
      (error: unknown) => {
        if (!CodedError.is(error) || error.code === "INTERNAL") this.#run.world.kernel.fail(error);
      },
    );
    return call;
  }

  #noteRenewal(isRenewed: boolean, token: number, calledMs: number): void {
    this.#run.coverage.add(isRenewed ? "renewed" : "renewal refused");
    if (isRenewed) this.#run.locks.onRenewed(token, calledMs);
  }

  #step(name: string, worker = ""): void {
    const [client = ""] = worker.split(".");
    this.#run.world.step({ name, brokers: [this.#at.machine.id], client });
  }
}
