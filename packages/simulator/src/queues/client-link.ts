import { CodedError } from "@stratalog/base";
import type { PartitionReplica } from "@stratalog/partition";
import type { PartitionQueues, ScheduleReports } from "@stratalog/queues";
import type { PartitionCluster } from "../partition/partition-cluster.ts";
import type { PartitionMember } from "../partition/partition-process.ts";
import type { Dice } from "./dice.ts";

/** What a request finds at a broker. */
export interface Served {
  readonly member: PartitionMember;
  readonly replica: PartitionReplica;
  readonly queues: PartitionQueues;
  readonly schedules: ScheduleReports;
}

/** What a link needs of its run. */
export interface LinkWorld {
  readonly cluster: PartitionCluster;
  /** Faults have ended. */
  readonly isCalm: boolean;
  servedBy(member: PartitionMember): Served | undefined;
}

/** A call's result, or the code of its failure. */
export type CallOutcome<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly code: string };

const TIMEOUT_MS = 1200;
const LOSS_RATE = 50;
const LATE_RATE = 40;
const LATE_MS_MAX = 2000;
/** The failures that a client can expect. Any other is a bug. */
const EXPECTED_CODES: ReadonlySet<string> = new Set([
  "NOT_LEADER",
  "LEADER_NOT_AVAILABLE",
  "QUEUE_NOT_FOUND",
  "QUEUE_FULL",
  "OUTCOME_UNKNOWN",
  "REQUEST_TIMED_OUT",
  "THROTTLED",
  "NOT_ENOUGH_REPLICAS",
  "STORAGE_FULL",
  "OFFSET_NOT_AVAILABLE",
  "OFFSET_OUT_OF_RANGE",
]);

/**
 * A client's way to the brokers. Until faults end it loses and delays requests and answers. It
 * stays with a broker until that fails it, so it also talks to leaders that have been replaced.
 */
export class ClientLink {
  readonly #world: LinkWorld;
  readonly #dice: Dice;
  #member: PartitionMember | undefined;
  #cutOffUntilMs = 0;

  constructor(world: LinkWorld, dice: Dice) {
    this.#world = world;
    this.#dice = dice;
  }

  cutOff(durationMs: number): void {
    this.#cutOffUntilMs = this.#world.cluster.kernel.monotonicMs() + durationMs;
  }

  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#world.cluster.kernel.schedule(durationMs, resolve);
    });
  }

  /** Runs `serve` in a broker's process. A call that has timed out may still be served. */
  call<T>(serve: (served: Served) => Promise<T>): Promise<CallOutcome<T>> {
    const { kernel, leader, members } = this.#world.cluster;
    const member = this.#member ?? leader ?? this.#dice.pick(members);
    const { node } = member;
    const { runNumber } = node;
    const isAlive = (): boolean => node.runNumber === runNumber && node.state !== "down";
    const isReliable = this.#world.isCalm;
    this.#member = member;
    return new Promise((resolve) => {
      let isOver = false;
      const end = (outcome: CallOutcome<T>): void => {
        if (!isOver && !outcome.ok) this.#member = undefined;
        isOver = true;
        resolve(outcome);
      };
      const watch = (): void => {
        if (isOver) return;
        if (isReliable && isAlive()) kernel.schedule(TIMEOUT_MS, watch);
        else end({ ok: false, code: "REQUEST_TIMED_OUT" });
      };
      const answer = (outcome: CallOutcome<T>): void => {
        if (isAlive()) this.#travel(() => end(outcome));
      };
      kernel.schedule(TIMEOUT_MS, watch);
      this.#travel(() => {
        if (!isAlive()) end({ ok: false, code: "BROKER_NOT_AVAILABLE" });
        else node.scheduleNow(() => void this.#serve(member, serve).then(answer));
      });
    });
  }

  async #serve<T>(
    member: PartitionMember,
    serve: (served: Served) => Promise<T>,
  ): Promise<CallOutcome<T>> {
    const served = this.#world.servedBy(member);
    if (served === undefined) return { ok: false, code: "NOT_LEADER" };
    try {
      return { ok: true, value: await serve(served) };
    } catch (error) {
      if (CodedError.is(error) && EXPECTED_CODES.has(error.code)) {
        return { ok: false, code: error.code };
      }
      this.#world.cluster.kernel.fail(error);
      return { ok: false, code: "INTERNAL" };
    }
  }

  #travel(arrive: () => void): void {
    const [{ cluster, isCalm }, dice] = [this.#world, this.#dice];
    const { kernel } = cluster;
    if (!isCalm && (kernel.monotonicMs() < this.#cutOffUntilMs || dice.oneIn(LOSS_RATE))) return;
    const isLate = !isCalm && dice.oneIn(LATE_RATE);
    kernel.schedule(isLate ? dice.below(LATE_MS_MAX) : 1 + dice.below(3), arrive);
  }
}
