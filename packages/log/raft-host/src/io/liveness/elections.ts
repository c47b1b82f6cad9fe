import {
  type BrokerId,
  type Clock,
  type GroupNumber,
  type Random,
  replicaIdentity,
  type Timers,
} from "@stratalog/base";
import type { RoleName } from "raft-ts";
import type { RaftWireMessage } from "../../core/wire-message.ts";
import type { AddGroupOptions } from "../../ports/raft-group.ts";
import { CampaignSchedule } from "./campaign-schedule.ts";
import type { HostedGroup } from "../hosted-group.ts";

export interface ElectionsOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly group: (group: GroupNumber) => HostedGroup | undefined;
  readonly markDirty: (group: HostedGroup) => void;
}

/** A pre-vote request that arrived while this replica still believed its leader alive. */
interface EarlyRequest {
  readonly message: RaftWireMessage;
  readonly receivedMs: number;
}

/**
 * Campaign delays when the leader is known to be dead: the jitter of the first live voter, and the
 * extra delay of each further voter. All groups of one dead leader campaign together, so that their
 * votes share a sync.
 */
const FAILOVER_JITTER_MS = 10;
const FAILOVER_RANK_MS = 150;
/** Jitter of a replica that campaigns because it refused a candidate with a shorter log. */
const REFUSED_JITTER_MS = 5;
/**
 * A replica that is asked for its vote delays its own campaign by this. Two replicas could
 * otherwise interrupt each other's elections. Long enough for a few syncs of a busy disk.
 */
const ASKED_MS = 600;
/**
 * During this many attempts of the schedule, a candidate is left to wait for its votes. Later
 * attempts restart its campaign.
 */
const PATIENT_ATTEMPTS = 3;
/**
 * Messages that a dead process sent may still arrive for this long. They do not restore it as
 * leader.
 */
const LATE_MESSAGES_MS = 1_000;
/**
 * Another follower may learn of the leader's death first, and ask for a vote too early. Its request
 * is reconsidered if this host learns of the death within this time.
 */
const EARLY_REQUEST_MS = 500;
/** A preferred replica waits for its connections after a start. */
const PREFERRED_START_MS = 100;
const PREFERRED_SPREAD_MS = 200;

/**
 * Starts elections that need not wait for the election timeout: in new groups, by preferred
 * replicas after a start, and in groups whose leader's process is dead. All begin with a pre-vote,
 * so a wrong guess deposes no leader. `node.leader` is 0 while a replica knows no leader.
 */
export class Elections {
  /** Campaigns of replicas here, and campaigns that one of them won. */
  readonly counts = { campaign: 0, elected: 0 };
  readonly #options: ElectionsOptions;
  readonly #schedule: CampaignSchedule;
  /** Until when messages of a dead process may still arrive. */
  readonly #lateMessagesUntilMs = new Map<BrokerId, number>();
  /** The last vote request per group that was refused in favour of a leader. */
  readonly #earlyRequests = new Map<GroupNumber, EarlyRequest>();

  constructor(options: ElectionsOptions) {
    this.#options = options;
    const { clock, timers, random } = options;
    this.#schedule = new CampaignSchedule({
      clock,
      timers,
      random,
      campaign: (group, attempt) => this.#campaign(group, attempt),
    });
  }

  handleAdded({ group, self, members }: HostedGroup, options: AddGroupOptions): void {
    if (!members.isVoter(self)) return;
    if (options.campaignAtOnce === true || members.candidates.length === 1) {
      this.#schedule.plan(group, 0);
    } else if (options.priority === "preferred") {
      const spreadMs = this.#options.random.below(PREFERRED_SPREAD_MS);
      this.#schedule.plan(group, PREFERRED_START_MS + spreadMs);
    }
  }

  handleRole(from: RoleName, to: RoleName): void {
    if (to === "leader") this.counts.elected++;
    // A replica that wins within one turn never reports the candidate role.
    if (from === "follower") this.counts.campaign++;
  }

  /** The process of `peer` is dead: the groups that it led need a new leader. */
  handleDead(peer: BrokerId, groups: Iterable<HostedGroup>): void {
    this.#lateMessagesUntilMs.set(peer, this.#options.clock.monotonicMs() + LATE_MESSAGES_MS);
    const jitterMs = this.#options.random.below(FAILOVER_JITTER_MS);
    for (const hosted of groups) {
      const { leader } = hosted.node;
      if (leader === 0 || replicaIdentity(leader).brokerId !== peer || hosted.hasFailed) continue;
      hosted.node.forgetLeader();
      this.#options.markDirty(hosted);
      const rank = this.#rankWithout(hosted, (id) => replicaIdentity(id).brokerId === peer);
      this.#schedule.plan(hosted.group, rank * FAILOVER_RANK_MS + jitterMs);
      this.#answerEarly(hosted);
    }
  }

  /** A replica stopped or is no longer a voter. If it led, the group needs a new leader. */
  handleStopped(hosted: HostedGroup, replica: number): void {
    if (hosted.node.leader !== replica) return;
    hosted.node.forgetLeader();
    const rank = this.#rankWithout(hosted, (id) => id === replica);
    const jitterMs = this.#options.random.below(FAILOVER_JITTER_MS);
    this.#schedule.plan(hosted.group, rank * FAILOVER_RANK_MS + jitterMs);
    this.#answerEarly(hosted);
  }

  /**
   * Called after the core took a message of `from`. A late message of a dead leader makes the core
   * follow that leader again. This undoes it, or the group would wait for an election timeout. A
   * vote request delays this replica's own campaign.
   */
  handleMessage(from: BrokerId, message: RaftWireMessage, { node, group }: HostedGroup): void {
    if (message.type === "pre-vote-request" || message.type === "vote-request") {
      this.#schedule.postpone(group, ASKED_MS);
    }
    if (message.type === "pre-vote-request" && node.leader !== 0 && node.role === "follower") {
      this.#earlyRequests.set(group, { message, receivedMs: this.#options.clock.monotonicMs() });
    }
    const untilMs = this.#lateMessagesUntilMs.get(from);
    if (untilMs === undefined) return;
    if (this.#options.clock.monotonicMs() >= untilMs) this.#lateMessagesUntilMs.delete(from);
    else if (node.leader !== 0 && replicaIdentity(node.leader).brokerId === from) {
      node.forgetLeader();
    }
  }

  /**
   * A replica here refused a candidate while the group has no leader. Its own log is longer, so it
   * campaigns at once.
   */
  handleRefused({ node, group }: HostedGroup): void {
    if (node.leader !== 0) return;
    this.#schedule.hasten(group, this.#options.random.below(REFUSED_JITTER_MS));
  }

  /** One more replica can be asked for its vote: failed campaigns are repeated now. */
  handlePeerUp(peer: BrokerId): void {
    this.#lateMessagesUntilMs.delete(peer);
    this.#schedule.retryNow();
  }

  drop(group: GroupNumber): void {
    this.#earlyRequests.delete(group);
    this.#schedule.drop(group);
  }

  stop(): void {
    this.#schedule.stop();
  }

  /** Gives the Raft core a vote request again that it had refused in favour of a leader. */
  #answerEarly(hosted: HostedGroup): void {
    const { group } = hosted;
    const early = this.#earlyRequests.get(group);
    if (early === undefined) return;
    this.#earlyRequests.delete(group);
    if (this.#options.clock.monotonicMs() - early.receivedMs > EARLY_REQUEST_MS) return;
    hosted.receive(early.message);
    this.#schedule.postpone(group, ASKED_MS);
  }

  #campaign(group: GroupNumber, attempt: number): "again" | "done" {
    const hosted = this.#options.group(group);
    if (hosted === undefined || hosted.hasFailed) return "done";
    const { node } = hosted;
    if (node.leader !== 0) return "done";
    if (node.role === "candidate" && attempt <= PATIENT_ATTEMPTS) return "again";
    node.campaign();
    this.#options.markDirty(hosted);
    return "again";
  }

  /** This replica's position among the live ones, in the configured order. */
  #rankWithout(hosted: HostedGroup, isDead: (replica: number) => boolean): number {
    const { members, self } = hosted;
    const isLive = (id: number): boolean => id === self || !(isDead(id) || hosted.isAbsent(id));
    return Math.max(0, members.candidates.filter(isLive).indexOf(self));
  }
}
