import { CodedError } from "@stratalog/base";
import { listOffsets } from "../connection/list-offsets.ts";
import { partitionName, type TopicPartition } from "../core/topic-partition.ts";
import type { ExpiryRunner } from "./expiry-runner.ts";
import type { FrontWait } from "./front-wait.ts";
import type { OwnedStates } from "./owned-states.ts";
import type { StatePartition, StatesContext } from "./state-partition.ts";

/** A round costs a few calls, so deadlines that follow each other closely share one. */
const PAUSE_MS_MIN = 200;
/** The cluster's clock can jump, and a record can bring an earlier deadline. */
const PAUSE_MS_MAX = 1_000;

/** Once a partition's inputs have passed `ends`, all that was written until `timeMs` is handled. */
interface Horizon {
  readonly timeMs: number;
  readonly ends: readonly number[];
}

interface WatchDependencies {
  readonly context: StatesContext;
  readonly owned: OwnedStates;
  readonly front: FrontWait;
  readonly runner: ExpiryRunner;
}

/**
 * Decides when the deadlines of silent keys pass. The clock alone cannot, because a key only looks
 * silent while its records wait in a backlog. So a round notes the time, waits for the transforms
 * in front, and then notes the ends of the inputs. What was due at that time expires once they are
 * passed.
 */
export class DeadlineWatch {
  readonly #deps: WatchDependencies;
  readonly #horizons = new WeakMap<StatePartition, Horizon>();
  readonly #stop = new AbortController();
  /** The partition whose states are expiring. */
  #current: { readonly own: StatePartition; readonly expiring: Promise<void> } | undefined;

  constructor(deps: WatchDependencies) {
    this.#deps = deps;
  }

  /** Resolves when the signal aborts or all is drained. Rejects if `onExpiry` fails for good. */
  async run(closing: AbortSignal): Promise<void> {
    const signal = AbortSignal.any([closing, this.#stop.signal]);
    await this.#watch(signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  }

  /** Resolves when no expiry runs in inputs that are being given up. None starts after "all". */
  async drain(inputs: ReadonlySet<string> | "all"): Promise<void> {
    if (inputs === "all") this.#stop.abort();
    const isLeaving = (input: TopicPartition) =>
      inputs === "all" || inputs.has(partitionName(input));
    if (this.#current?.own.inputs.some(isLeaving))
      await Promise.allSettled([this.#current.expiring]);
  }

  async #watch(signal: AbortSignal): Promise<never> {
    const { context, owned } = this.#deps;
    for (;;) {
      await this.#expireBehindHorizons(signal);
      await this.#noteHorizons(signal);
      await this.#expireBehindHorizons(signal);
      const dueMs = Math.min(...owned.loaded().map(nextDueMs));
      const pauseMs = Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, dueMs - context.clock.nowMs()));
      await context.scope.sleep(pauseMs, signal);
    }
  }

  async #noteHorizons(signal: AbortSignal): Promise<void> {
    const { context, owned, front } = this.#deps;
    const { cluster, clock, scope, group } = context;
    const nowMs = (await scope.race(clock.checkedNowMs(), signal)) ?? -Infinity;
    const due = owned.loaded().filter((own) => nextDueMs(own) <= nowMs && this.#needsHorizon(own));
    if (due.length === 0) return front.end();
    await this.#noteEnds(due, nowMs, signal).catch((error: unknown) => {
      scope.check(signal);
      const text = `states of group ${group} are due to expire, but ${CodedError.from(error).message}`;
      cluster.waits.note(`deadlines of ${group}`, text);
    });
  }

  async #noteEnds(
    due: readonly StatePartition[],
    nowMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { context, front } = this.#deps;
    const timeMs = await front.handledUntil(nowMs, signal, {
      dueMs: Math.min(...due.map(nextDueMs)),
      hasDeadlines: due.some(({ states }) => states.schedule.nextDeadlineMs !== undefined),
    });
    if (timeMs === undefined) return;
    const queries = due.flatMap(({ inputs }) =>
      inputs.map(({ topic, partition }) => ({ topic, partition, at: "latest" as const })),
    );
    const ends = (await listOffsets(context.cluster, queries, signal)).map(({ offset }) => offset);
    for (const own of due) {
      this.#horizons.set(own, { timeMs, ends: ends.splice(0, own.inputs.length) });
    }
  }

  /** A partition without a leader would hold up the look-up for all others. */
  #needsHorizon(own: StatePartition): boolean {
    const { cache } = this.#deps.context.cluster;
    const isLed = own.inputs.every(({ topic }) => cache.leader(topic, own.partition) !== undefined);
    return isLed && own.isActive && !this.#horizons.has(own);
  }

  async #expireBehindHorizons(signal: AbortSignal): Promise<void> {
    const { owned, runner } = this.#deps;
    for (const own of owned.loaded()) {
      const horizon = this.#horizons.get(own);
      if (horizon?.ends.every((end, at) => (own.inputs[at]?.passed ?? 0) >= end) !== true) continue;
      this.#horizons.delete(own);
      this.#current = { own, expiring: runner.expireDue(own, horizon.timeMs, signal) };
      await this.#current.expiring.finally(() => (this.#current = undefined));
    }
  }
}

const nextDueMs = ({ states }: StatePartition): number => states.schedule.nextDueMs;
