import {
  CONTROLLER_GROUP,
  type GroupNumber,
  type Logger,
  type Timer,
  type Timers,
} from "@stratalog/base";
import type { LedGroup } from "./led-groups.ts";
import type { LeaderTable } from "./leader-table.ts";

/**
 * A burst of changes ends after this time without one: elections after a lost broker are spread
 * over seconds.
 */
const QUIET_MS = 2_000;
/** A burst that does not end is logged after this many times `QUIET_MS`. */
const INTERVALS_MAX = 5;

/** Sources of the leaderships. */
export interface LeadershipLogOptions {
  readonly leaders: Pick<LeaderTable, "leaderOf" | "onChange">;
  /** Groups that this broker leads, without the controller's. */
  ledGroups(): readonly LedGroup[];
  /** Whether a replica of the group is still here: deleted groups do not count as lost. */
  isHosted(group: GroupNumber): boolean;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Logs changes of leaders: one line for each new controller, and one summary line for each burst of
 * partition leaderships that this broker gains or loses.
 */
export class LeadershipLog {
  readonly #options: LeadershipLogOptions;
  readonly #stopWatching: () => void;
  /** Terms of the led groups at the last log line. */
  #logged: ReadonlyMap<GroupNumber, number> = new Map();
  #timer: Timer | undefined;
  /** Another change came during the current `QUIET_MS`, so the burst is not over. */
  #isMoving = false;

  constructor(options: LeadershipLogOptions) {
    this.#options = options;
    this.#stopWatching = options.leaders.onChange((group) => {
      if (group === CONTROLLER_GROUP) this.#logController();
    });
    this.#logController();
  }

  /** Called when a replica here gained or lost the leadership of its group. */
  changed(): void {
    if (this.#timer !== undefined) this.#isMoving = true;
    else this.#wait(INTERVALS_MAX);
  }

  /** Logs pending changes. */
  stop(): void {
    this.#stopWatching();
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.#logChanges();
  }

  #wait(intervalsLeft: number): void {
    this.#isMoving = false;
    this.#timer = this.#options.timers.after(QUIET_MS, () => {
      if (this.#isMoving && intervalsLeft > 1) this.#wait(intervalsLeft - 1);
      else this.#logChanges();
    });
  }

  #logChanges(): void {
    this.#timer = undefined;
    const options = this.#options;
    const before = this.#logged;
    const now = new Map(options.ledGroups().map(({ group, term }) => [group, term]));
    this.#logged = now;
    // Another term is another leadership: it was lost and gained again in between.
    const gained = [...now].filter(([group, term]) => before.get(group) !== term).length;
    const lost = [...before].filter(
      ([group, term]) => now.get(group) !== term && options.isHosted(group),
    ).length;
    if (gained + lost === 0) return;
    options.logger.info({ gained, lost, leads: now.size }, sentence(gained, lost));
  }

  #logController(): void {
    const { leaders, logger } = this.#options;
    const known = leaders.leaderOf(CONTROLLER_GROUP);
    if (known === undefined) return;
    const { leader, term } = known;
    logger.info({ controller: leader, term }, `broker ${leader} is the controller now`);
  }
}

function sentence(gained: number, lost: number): string {
  const noun = (count: number): string => (count === 1 ? "1 partition" : `${count} partitions`);
  if (lost === 0) return `leads ${noun(gained)} more`;
  if (gained === 0) return `leads ${noun(lost)} fewer`;
  return `leads ${noun(gained)} more and ${lost} fewer`;
}
