import {
  afterPeriod,
  type BrokerId,
  type GroupNumber,
  replicaNumber,
  type Shaped,
  shape,
  type Timer,
} from "@stratalog/base";
import { targetReplicas } from "@stratalog/metadata";
import type { RackRoutes } from "@stratalog/partition";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import type { LocalBroker } from "../local-broker.ts";
import { isInSync } from "./follower-progress.ts";
import type { RunningReplica } from "./hosting.ts";

const RENEWAL_MS = 500;
const LEASE_MS = 3_000;
/** Also the longest time for which a reader waits for a follower's first answer. */
const CALL_TIMEOUT_MS = 2_000;
/** A follower that has lost its lease gets none for so long, so that readers do not go to and fro. */
const PENALTY_MS = 5_000;
/** A lease ends when no reader has needed it for so many rounds. */
const UNUSED_ROUNDS_MAX = 60;

const count = shape.integer(0);
const offerShape = shape.object({
  group: count,
  replica: count,
  term: count,
  requiredIndex: count,
  startOffset: count,
  endOffset: count,
  durationMs: count,
});
const acceptanceShape = shape.object({ group: count, startOffset: count, wasRead: shape.flag });
type Offer = Shaped<typeof offerShape>;
type Acceptance = Shaped<typeof acceptanceShape>;

/** Offers leases to the followers on a broker. Those that refuse are missing from the answer. */
const LEASE = declareCall({
  method: "replicas.lease",
  callers: "members",
  request: jsonBody(shape.list(offerShape)),
  answer: jsonBody(shape.list(acceptanceShape)),
});

/** What a leader knows of one follower that readers need. */
interface Lease {
  readonly leader: RunningReplica;
  readonly term: number;
  readonly broker: BrokerId;
  readonly replica: number;
  state: "new" | "held" | "refused";
  startOffset: number;
  isOffered: boolean;
  penaltyEndMs: number;
  unusedRounds: number;
}

type LeasingBroker = Pick<LocalBroker, "brokerId" | "view" | "calls" | "isUp" | "steadyTime">;

/**
 * Lets in-sync followers serve the readers in their racks. A leader offers a lease when the first
 * such reader arrives, renews it while there are readers, and sends them only to a follower that
 * has accepted. Without such readers nothing is sent and no timer runs.
 */
export class ReadLeases {
  readonly #broker: LeasingBroker;
  readonly #running: (group: GroupNumber) => RunningReplica | undefined;
  readonly #leases = new Map<string, Lease>();
  #unoffered: Lease[] = [];
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(broker: LeasingBroker, running: (group: GroupNumber) => RunningReplica | undefined) {
    this.#broker = broker;
    this.#running = running;
  }

  start(): void {
    LEASE.serve(this.#broker.calls, (offers) => offers.flatMap((offer) => this.#take(offer) ?? []));
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  routesOf(group: GroupNumber): RackRoutes {
    return {
      route: (rack, offset) => this.#route(group, rack, offset),
      isOwnRack: (rack) => this.#rackOf(this.#broker.brokerId) === rack,
    };
  }

  #take(offer: Offer): Acceptance | undefined {
    // The cast is safe: an unknown number finds no group.
    const running = this.#running(offer.group as GroupNumber);
    if (running?.group.self !== offer.replica) return undefined;
    const accepted = running.replica.leased?.takeLease(offer);
    return accepted && { group: offer.group, ...accepted };
  }

  #route(group: GroupNumber, rack: string, offset: number): ReturnType<RackRoutes["route"]> {
    const { brokerId } = this.#broker;
    if (this.#rackOf(brokerId) === rack || this.#isStopped) return "here";
    const leader = this.#running(group);
    if (leader === undefined) return "here";
    for (const follower of this.#candidates(leader)) {
      if (this.#rackOf(follower.brokerId) !== rack) continue;
      const lease = this.#leaseOf(leader, follower.brokerId, replicaNumber(follower));
      lease.unusedRounds = 0;
      if (lease.state === "new") return "pending";
      if (lease.state === "held" && offset >= lease.startOffset) return lease.broker;
    }
    return "here";
  }

  #rackOf(broker: BrokerId): string | undefined {
    return this.#broker.view.image.brokers.get(broker)?.rack;
  }

  /** The replicas whose brokers are up, except for those that are being removed. */
  #candidates({ wanted }: RunningReplica): ReturnType<typeof targetReplicas> {
    const { view, isUp } = this.#broker;
    const { topics, brokers } = view.image;
    const partition = topics.get(wanted.topic.topicId)?.partitions[wanted.partition.partition];
    if (partition === undefined) return [];
    return targetReplicas(partition).filter(
      ({ brokerId }) => isUp(brokerId) && brokers.get(brokerId)?.isFenced === false,
    );
  }

  #leaseOf(leader: RunningReplica, broker: BrokerId, replica: number): Lease {
    const { group, term } = leader.group;
    const key = `${group}/${term}/${replica}`;
    const known = this.#leases.get(key);
    if (known !== undefined) return known;
    const unused = { startOffset: 0, isOffered: false, penaltyEndMs: -Infinity, unusedRounds: 0 };
    const lease: Lease = { leader, term, broker, replica, state: "new", ...unused };
    this.#leases.set(key, lease);
    if (this.#unoffered.push(lease) === 1) {
      this.#broker.steadyTime.timers.endOfTurn(() => this.#offer(this.#unoffered.splice(0)));
    }
    this.#scheduleRound();
    return lease;
  }

  #scheduleRound(): void {
    this.#timer ??= afterPeriod(this.#broker.steadyTime.timers, RENEWAL_MS, () => {
      this.#timer = undefined;
      for (const [key, lease] of this.#leases) {
        if (lease.isOffered) continue;
        if (this.#isLeader(lease) && ++lease.unusedRounds <= UNUSED_ROUNDS_MAX) continue;
        this.#leases.delete(key);
        if (this.#isLeader(lease)) lease.leader.group.announceCommitsTo(lease.replica, false);
        this.#settle(lease, undefined);
      }
      this.#offer(this.#leases.values());
      if (this.#leases.size > 0) this.#scheduleRound();
    });
  }

  #isLeader({ leader: { group }, term }: Lease): boolean {
    const isRunning = this.#running(group.group)?.group === group;
    return isRunning && group.role === "leader" && group.term === term;
  }

  /** Makes one call to each broker. */
  #offer(leases: Iterable<Lease>): void {
    if (this.#isStopped) return;
    const nowMs = this.#broker.steadyTime.clock.monotonicMs();
    const byBroker = new Map<BrokerId, Map<Lease, Offer>>();
    for (const lease of leases) {
      if (lease.isOffered || nowMs < lease.penaltyEndMs) continue;
      const offer = this.#offerFor(lease);
      if (offer === undefined) {
        this.#settle(lease, undefined);
        continue;
      }
      lease.isOffered = true;
      const offers = byBroker.get(lease.broker) ?? new Map<Lease, Offer>();
      byBroker.set(lease.broker, offers.set(lease, offer));
    }
    for (const [broker, offers] of byBroker) void this.#ask(broker, offers);
  }

  /** Undefined unless the follower is an in-sync voter that stays in the group. */
  #offerFor(lease: Lease): Offer | undefined {
    const { leader, replica, term } = lease;
    const { service } = leader.replica;
    if (service === undefined || !this.#isLeader(lease)) return undefined;
    if (!this.#candidates(leader).some((each) => replicaNumber(each) === replica)) return undefined;
    const status = leader.group.status();
    const progress = status.progress.find(({ id, isLearner }) => id === replica && !isLearner);
    if (progress === undefined || !isInSync(status, progress, this.#broker.isUp)) return undefined;
    return {
      group: status.group,
      replica,
      term,
      requiredIndex: status.recentCommitIndex,
      startOffset: service.logStartOffset,
      endOffset: service.highWatermark,
      durationMs: LEASE_MS,
    };
  }

  async #ask(broker: BrokerId, offers: ReadonlyMap<Lease, Offer>): Promise<void> {
    const options = { timeoutMs: CALL_TIMEOUT_MS };
    const asked = LEASE.ask(this.#broker.calls, broker, [...offers.values()], options);
    const accepted = new Map((await asked.catch(() => [])).map((each) => [each.group, each]));
    for (const [lease, { group }] of offers) {
      lease.isOffered = false;
      this.#settle(lease, accepted.get(group));
    }
  }

  #settle(lease: Lease, accepted: Acceptance | undefined): void {
    const { leader, state: before } = lease;
    lease.state = accepted === undefined ? "refused" : "held";
    if (accepted !== undefined) {
      lease.startOffset = accepted.startOffset;
      if (accepted.wasRead) lease.unusedRounds = 0;
    } else if (before === "held") {
      lease.penaltyEndMs = this.#broker.steadyTime.clock.monotonicMs() + PENALTY_MS;
    }
    if (!this.#isLeader(lease)) return;
    // This stays on after a missed renewal, because the follower keeps its readers for a while.
    if (accepted !== undefined) leader.group.announceCommitsTo(lease.replica, true);
    if (lease.state !== before) leader.replica.leased?.announceRecords();
  }
}
