import { CodedError, present } from "@stratalog/base";
import { topicByName } from "@stratalog/metadata";
import type { PartitionReplica } from "@stratalog/partition";
import { ANONYMOUS, type Services } from "@stratalog/services";
import { Violation } from "@stratalog/simulator";
import { nameOf, type Place, type World } from "./world.ts";

/** An end state that a call from the time of the faults can still undo. */
interface Goal {
  /** Works towards the state, and says what is left. */
  advance(): Promise<readonly string[]> | readonly string[];
  /** Says what is left, and changes nothing. */
  unfinished(): readonly string[];
}

/**
 * Time without faults in which everything must have ended. A new coordinator waits a whole session
 * of 45 s for a member that died before it came back.
 */
export const PATIENCE_MS = 60_000;
const CHECK_MS = 100;

/** Waits for what must hold some time after the last fault. */
export class Ending {
  readonly #world: World;
  readonly #checkBrokers: () => void;

  constructor(world: World, checkBrokers: () => void) {
    this.#world = world;
    this.#checkBrokers = checkBrokers;
  }

  /** Lets time pass until there are no problems. A call that may pass later is one. */
  async reach(
    problems: () => Promise<readonly string[]> | readonly string[],
    patienceMs = PATIENCE_MS,
  ): Promise<void> {
    const { cluster } = this.#world;
    const startMs = this.#world.nowMs;
    for (;;) {
      this.#checkBrokers();
      const found = await cluster.settled((async () => await problems())()).catch(asProblem);
      if (found.length === 0) return;
      const waitedMs = this.#world.nowMs - startMs;
      if (waitedMs > patienceMs)
        throw new Violation(`in the ${this.#world.phase} ${found.join("; ")}`);
      await cluster.pass(Math.max(CHECK_MS, waitedMs / 20));
    }
  }

  /**
   * Reaches the goal, and then waits at most `limitMs` for `isDone`. Both begin again if the goal
   * has been undone meanwhile, for example because a late call has created a queue with old jobs.
   */
  async reachAndAwait(goal: Goal, isDone: () => boolean, limitMs: number): Promise<void> {
    do {
      await this.reach(() => goal.advance());
      await this.#world.cluster.until(isDone, limitMs);
    } while (goal.unfinished().length > 0);
  }

  /** The settled replicas of a partition. Throws while one of them is not open. */
  replicas(place: Place): readonly PartitionReplica[] {
    const { cluster } = this.#world;
    return cluster
      .brokersOf(nameOf(place))
      .map((id) => this.services(id).finder.find(place, "fetch", ANONYMOUS) as PartitionReplica);
  }

  services(id: number): Services {
    return present(this.#world.cluster.machine(id).services, "services");
  }

  logStart(place: Place): number {
    return Math.max(...this.replicas(place).map(({ logStartOffset }) => logStartOffset));
  }

  /** The partitions, of one topic or of all, that move or have records which are not stable. */
  unstable(only?: string): string[] {
    const { cluster } = this.#world;
    const problems: string[] = [];
    for (const place of this.#world.places(only)) {
      const set = topicByName(cluster.image, place.topic)?.partitions[place.partition];
      if (set?.wanted !== undefined) problems.push(`${nameOf(place)} still moves`);
      const replicas = this.replicas(place);
      const end = Math.max(...replicas.map(({ logEndOffset }) => logEndOffset));
      const stable = replicas.map(({ stableOffset }) => stableOffset);
      if (stable.every((offset) => offset === end)) continue;
      problems.push(`${nameOf(place)} ends at ${end}, and is stable at ${stable.join(", ")}`);
    }
    return problems;
  }
}

function asProblem(error: unknown): readonly string[] {
  const mayPass = CodedError.is(error) && (error.retriable || error.code === "OFFSET_OUT_OF_RANGE");
  if (!mayPass) throw error;
  return [error.message];
}
