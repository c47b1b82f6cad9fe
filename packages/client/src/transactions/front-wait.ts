import { CodedError } from "@stratalog/base";
import { isAccessError } from "../connection/core/access-errors.ts";
import type { ConsumerStatus } from "../groups/consumer-status.ts";
import { describeProgress, type TransformProgress, unreadEnds } from "./group-progress.ts";
import type { StatesContext } from "./state-partition.ts";

const POLL_MS_MIN = 20;
const POLL_MS_MAX = 1_000;

/** What the caller waits for. */
interface Need {
  /** When its first key was due. */
  readonly dueMs: number;
  /** False if only `idleMs` has made keys due, which needs no permission on other groups. */
  readonly hasDeadlines: boolean;
}

/** Waits for the transforms in front, whose backlog may have records for a key that looks silent. */
export class FrontWait {
  /** The group that holds the deadlines up. */
  waitingFor: ConsumerStatus["waitingFor"];
  readonly #context: StatesContext;

  constructor(context: StatesContext) {
    this.#context = context;
  }

  /**
   * Resolves with a time up to `nowMs`. All that was written until then, and every expiry that was
   * due, has reached this transform's inputs. Undefined while a group holds them up.
   */
  async handledUntil(nowMs: number, signal: AbortSignal, need: Need): Promise<number | undefined> {
    const { cluster, inFront, group: ownGroup, scope } = this.#context;
    // Another instance may have met a group whose results have not reached these partitions yet.
    inFront.add((await describeProgress(cluster, ownGroup, signal))?.after ?? []);
    const { names } = inFront;
    let untilMs = nowMs;
    // Nothing tells the order of the groups, but each round takes the records one group further.
    for (const group of names.flatMap(() => names)) {
      try {
        untilMs = Math.min(untilMs, await this.#awaitGroup(group, signal, need));
      } catch (thrown) {
        scope.check(signal);
        const error = CodedError.from(thrown);
        return this.#noteWait(group, `cannot be checked: ${error.message}`, error);
      }
      if (untilMs < need.dueMs) return this.#noteWait(group, "has deadlines that come first");
    }
    this.end();
    return untilMs;
  }

  /** Notes that no deadline waits any more. */
  end(): void {
    if (this.waitingFor === undefined) return;
    this.#context.cluster.waits.end(this.#causeOf(this.waitingFor.group));
    this.waitingFor = undefined;
  }

  /** Waits until a group has passed the present ends of its inputs. Resolves with its next expiry. */
  async #awaitGroup(group: string, signal: AbortSignal, need: Need): Promise<number> {
    const { cluster, scope, group: ownGroup } = this.#context;
    let progress = await this.#progressOf(group, signal, need);
    if (progress === undefined) return Infinity;
    const ends = await unreadEnds(cluster, progress, signal);
    for (let pauseMs = POLL_MS_MIN; !progress.hasPassed(ends); pauseMs *= 2) {
      this.#noteWait(group, "has not handled the records that were written before them");
      await scope.sleep(Math.min(pauseMs, POLL_MS_MAX), signal);
      progress = await this.#progressOf(group, signal, need);
      if (progress === undefined) return Infinity;
    }
    // Two transforms that read each other's results would take turns for each single deadline.
    return progress.after.includes(ownGroup) ? Infinity : progress.nextExpiryMs;
  }

  /** Undefined for a group that holds nothing up. */
  async #progressOf(
    group: string,
    signal: AbortSignal,
    { hasDeadlines }: Need,
  ): Promise<TransformProgress | undefined> {
    const { cluster, inFront } = this.#context;
    try {
      const progress = await describeProgress(cluster, group, signal);
      if (progress === undefined) inFront.delete(group);
      if (progress?.hasHiddenTopics !== true) return progress;
      throw new CodedError("ACCESS_DENIED", "this user lacks describe on a topic that it reads");
    } catch (error) {
      if (hasDeadlines || !isAccessError(CodedError.from(error))) throw error;
      return undefined;
    }
  }

  #noteWait(group: string, why: string, error?: Error): undefined {
    const { cluster, group: ownGroup } = this.#context;
    this.waitingFor = { group, error };
    const advice = error === undefined ? ". If it no longer runs, delete that group" : "";
    const text = `states of group ${ownGroup} are due to expire, but group ${group} ${why}${advice}`;
    cluster.waits.note(this.#causeOf(group), text);
    return undefined;
  }

  #causeOf(group: string): string {
    return `group ${group} in front of ${this.#context.group}`;
  }
}
