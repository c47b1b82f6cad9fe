import type { BrokerId, GroupNumber } from "@stratalog/base";

/** A group that this broker leads although another one is preferred. */
export interface AwayGroup {
  readonly group: GroupNumber;
  /** Term of this leadership. */
  readonly term: number;
  /** The first broker in the group's list of replicas. */
  readonly preferred: BrokerId;
  /** The other brokers with a replica. */
  readonly followers: readonly BrokerId[];
  /** The followers whose log is recent enough for them to take over. */
  readonly caughtUp: Pick<ReadonlySet<BrokerId>, "has">;
  /** Whether the leader coordinates consumer groups. */
  readonly isCoordinator: boolean;
}

/**
 * When a broker became ready to lead; undefined until it has stayed ready long enough (stable).
 */
export type StableSince = (broker: BrokerId) => number | undefined;

/** Pause before the preferred leader is asked again to take the same group. */
const REST_MS = 5 * 60_000;

/**
 * Decides which leadership goes back to its preferred leader next. The preferred leader does not
 * depend on how many groups a broker leads, so two brokers cannot pass a group to and fro. New
 * topics are placed so that each broker is preferred for its share.
 *
 * Groups that coordinate consumers go last, and only once all of their brokers are stable (ready
 * to lead for some time). Consumers reconnect after each move, and would otherwise do so at every
 * step of a rolling restart. A pure state machine, created by `PreferredLeaders`.
 */
export class LeaderReturns {
  readonly #stableAfterMs: number;
  /** Since when this broker leads a group. */
  #leaderships: ReadonlyMap<GroupNumber, { readonly term: number; readonly sinceMs: number }> =
    new Map();
  /** The list that `#leaderships` was made from. */
  #followed: readonly AwayGroup[] | undefined;
  /** Which broker was last asked to take a group over, and when. A move may prefer another. */
  readonly #asked = new Map<GroupNumber, { readonly broker: BrokerId; readonly askedMs: number }>();

  /** `stableAfterMs`: shortest time between two leaders of a group. */
  constructor(stableAfterMs: number) {
    this.#stableAfterMs = stableAfterMs;
  }

  /** The group to transfer now, if any. Records that its preferred leader was asked. */
  next(away: readonly AwayGroup[], stableSince: StableSince, nowMs: number): AwayGroup | undefined {
    if (away !== this.#followed) this.#follow(away, nowMs);
    const isReady = (group: AwayGroup): boolean => this.#isReady(group, stableSince, nowMs);
    const next =
      away.find((group) => !group.isCoordinator && isReady(group)) ??
      away.find((group) => group.isCoordinator && isReady(group));
    if (next !== undefined) this.#asked.set(next.group, { broker: next.preferred, askedMs: nowMs });
    return next;
  }

  #follow(away: readonly AwayGroup[], nowMs: number): void {
    this.#followed = away;
    this.#leaderships = new Map(
      away.map(({ group, term }) => {
        const known = this.#leaderships.get(group);
        return [group, known?.term === term ? known : { term, sinceMs: nowMs }];
      }),
    );
    for (const [group, { askedMs }] of this.#asked) {
      if (nowMs - askedMs >= REST_MS) this.#asked.delete(group);
    }
  }

  #isReady(away: AwayGroup, stableSince: StableSince, nowMs: number): boolean {
    const { group, preferred, followers, caughtUp, isCoordinator } = away;
    const readyMs = stableSince(preferred);
    if (readyMs === undefined) return false;
    if (nowMs - (this.#leaderships.get(group)?.sinceMs ?? nowMs) < this.#stableAfterMs)
      return false;
    // A preferred leader is asked once per `REST_MS`, unless it has been away and returned since.
    const asked = this.#asked.get(group);
    const askedMs = asked?.broker === preferred ? asked.askedMs : undefined;
    if (askedMs !== undefined && askedMs >= readyMs && nowMs - askedMs < REST_MS) return false;
    if (!caughtUp.has(preferred)) return false;
    return (
      !isCoordinator ||
      followers.every((broker) => caughtUp.has(broker) && stableSince(broker) !== undefined)
    );
  }
}
