import { type BrokerId, present, replicaIdentity, replicaNumber } from "@stratalog/base";
import type { ReplicaEpoch } from "@stratalog/base";
import type { LinkHeartbeat } from "../../core/wire-message.ts";
import type { HostedGroup } from "../hosted-group.ts";

/**
 * A host with more groups awake is crowded, as after the loss of a broker. Their heartbeats would
 * leave no time for the work that lets them hibernate.
 */
const AWAKE_MAX = 512;
/** So many delayed heartbeats must still fit into an election timeout. */
const HEARTBEATS_PER_ELECTION_MIN = 5;
/** A host that rests sends so many link heartbeats before its peers take it for silent. */
const HEARTBEATS_PER_SILENCE = 3;
/** Even a crowded host wakes this many groups a tick for a peer that is back. */
const WAKES_PER_TICK_MIN = 16;

export interface HibernationOptions {
  readonly brokerId: BrokerId;
  /** Ticks between two link heartbeats. */
  readonly heartbeatTicks: number;
  readonly electionTicks: number;
  /** Ticks without a response after which a leader no longer counts its followers on that link. */
  readonly silenceTicks: number;
  readonly send: (to: BrokerId, heartbeat: LinkHeartbeat) => void;
  readonly markDirty: (group: HostedGroup) => void;
  /** Called when a group needs ticks. */
  readonly onAwake: () => void;
}

/** The hibernating groups on the link to one broker. */
interface Link {
  /** Groups that this host leads, with a follower on that broker. */
  readonly ledGroups: Set<HostedGroup>;
  /** Groups in which this host follows a leader on that broker. */
  readonly followedGroups: Set<HostedGroup>;
  /** The ticks at which the peer's last link heartbeat and its last response arrived. */
  heartbeatTick: number;
  responseTick: number;
  /** The peer does not respond. The groups still in `ledGroups` have a majority without it. */
  isSilent: boolean;
  /** A response waits for this host's next link heartbeat, so that both wake the peer once. */
  owesResponse: boolean;
  /**
   * Set when a hibernating group was removed here. The next link heartbeat makes the peer wake its
   * groups.
   */
  isReset: boolean;
}

/**
 * Idle groups hibernate: they have no ticks and no heartbeats of their own. Instead, all
 * hibernating groups on a link (the connection to one other broker) share one link heartbeat and
 * one response. Either may carry a reset, which makes the receiver wake its side of those groups. A
 * group wakes up with any message for it and any call that changes it. A follower also wakes up
 * when its leader's link fails, and a leader when it may have lost its majority.
 *
 * Only liveness depends on this. A follower that wakes up while its leader hibernates asks for
 * votes after its election timeout. The request wakes the leader, and the pre-vote is refused: the
 * leader stays.
 */
export class Hibernation {
  readonly #options: HibernationOptions;
  readonly #links = new Map<BrokerId, Link>();
  readonly #awake = new Set<HostedGroup>();
  /** Groups whose only replica is here. */
  readonly #alone = new Set<HostedGroup>();
  /** Groups that began to hibernate since the last `takeActive`. */
  readonly #recent = new Set<HostedGroup>();
  /** Groups led here that hibernate without a follower whose host is back. */
  readonly #toWake = new Set<HostedGroup>();
  #tickCount = 0;
  #lastHeartbeatTick = 0;

  constructor(options: HibernationOptions) {
    this.#options = options;
  }

  /** Groups that hibernate here, as leader or follower. */
  get hibernatingCount(): number {
    const hibernating = new Set<HostedGroup>(this.#alone);
    for (const { ledGroups, followedGroups } of this.#links.values()) {
      for (const group of [...ledGroups, ...followedGroups]) hibernating.add(group);
    }
    return hibernating.size;
  }

  get tickCount(): number {
    return this.#tickCount;
  }

  /** Ticks that may pass at once: those between two link heartbeats, if no group needs any. */
  get restTicks(): number {
    return this.#awake.size > 0 || this.#toWake.size > 0 ? 1 : this.#restTicksMax;
  }

  /** The groups that were awake at any time since the last call; some of them twice. */
  takeActive(): readonly HostedGroup[] {
    const active = [...this.#awake, ...this.#recent];
    this.#recent.clear();
    return active;
  }

  add(group: HostedGroup): void {
    this.#awake.add(group);
    this.#options.onAwake();
  }

  /**
   * Removes a group that left this host or failed. A link heartbeat with a reset wakes the
   * followers that hibernate under it.
   */
  drop(group: HostedGroup): void {
    // Even an awake leader may have hibernating followers: each hibernates as soon as it agrees.
    const followers = group.node.role === "leader" ? group.members.others : [];
    for (const [broker, link] of this.#links) {
      if (!followers.some((id) => replicaIdentity(id).brokerId === broker)) continue;
      link.isReset = true;
      this.#wakeAll(link.ledGroups);
    }
    this.wake(group);
    this.#awake.delete(group);
    this.#recent.delete(group);
  }

  /** A replica here agreed to hibernate under its leader. */
  follow(group: HostedGroup): void {
    const link = this.#link(replicaIdentity(present(group.leader, "leader")).brokerId);
    if (link.followedGroups.size === 0) link.heartbeatTick = this.#tickCount;
    link.followedGroups.add(group);
    this.#hibernate(group);
  }

  /** A follower agreed to hibernate under the leader here. */
  agree(group: HostedGroup, follower: number): void {
    const followers = group.hibernation.agree(follower);
    if (followers === undefined) return;
    for (const id of followers) {
      const link = this.#link(replicaIdentity(id).brokerId);
      this.#noteResponse(link);
      link.ledGroups.add(group);
    }
    this.#hibernate(group);
  }

  /** Wakes a group: it has work. */
  wake(group: HostedGroup): void {
    if (!group.hibernation.isHibernating) return;
    group.hibernation.end();
    this.#toWake.delete(group);
    this.add(group);
    if (this.#alone.delete(group)) return;
    for (const { ledGroups, followedGroups } of this.#links.values()) {
      ledGroups.delete(group);
      followedGroups.delete(group);
    }
  }

  /** Takes a link heartbeat or its response. */
  handle(from: BrokerId, { type, isReset }: LinkHeartbeat): void {
    const link = this.#link(from);
    if (type === "link-heartbeat") {
      link.heartbeatTick = this.#tickCount;
      if (isReset) this.#wakeAll(link.followedGroups);
      // If no follower hibernates here, as after a restart, the response carries a reset.
      const hasFollowers = link.followedGroups.size > 0;
      link.owesResponse = hasFollowers && link.ledGroups.size > 0 && this.#mayDelayHeartbeats;
      if (!link.owesResponse) this.#send(from, "link-heartbeat-response", !hasFollowers);
    } else {
      this.#noteResponse(link);
      if (isReset) this.#wakeAll(link.ledGroups);
    }
  }

  /** The link did not take a heartbeat: its reset goes with the next one. */
  handleUndelivered(to: BrokerId, { isReset, type }: LinkHeartbeat): void {
    if (type === "link-heartbeat" && isReset) this.#link(to).isReset = true;
  }

  /** Wakes the groups that began to hibernate while `peer` was down, so its replicas catch up. */
  handlePeerUp(peer: BrokerId): void {
    const waiting = new Set<HostedGroup>();
    for (const [broker, { ledGroups }] of this.#links) {
      if (broker === peer) continue;
      for (const group of ledGroups) {
        if (group.members.others.some((id) => replicaIdentity(id).brokerId === peer)) {
          waiting.add(group);
        }
      }
    }
    const there = this.#link(peer).ledGroups;
    for (const group of waiting) if (!there.has(group)) this.#toWake.add(group);
    this.#wakeNext();
  }

  /** A peer that is still opening thousands of replicas would drown in the heartbeats of all. */
  #wakeNext(): void {
    let count = 0;
    for (const group of this.#toWake) {
      if (count++ >= WAKES_PER_TICK_MIN && this.#awake.size >= AWAKE_MAX) return;
      this.wake(group);
    }
  }

  handlePeerDown(peer: BrokerId): void {
    const link = this.#link(peer);
    this.#noteSilence(link);
    const isThere = (id: number): boolean => replicaIdentity(id).brokerId === peer;
    for (const group of link.ledGroups) group.hibernation.forget(isThere);
    link.ledGroups.clear();
    this.#wakeSilent(link);
  }

  /** Counts ticks that no group needed. The next `tick` acts on them. */
  skip(tickCount: number): void {
    this.#tickCount += tickCount;
  }

  /** Called for each tick of the host; passes it on to the groups that are awake. */
  tick(): void {
    this.#tickCount++;
    const { heartbeatTicks, silenceTicks, electionTicks } = this.#options;
    // Followers wake up just in time for their election timeout, so a shorter pause wakes none.
    const patienceTicks = electionTicks - this.#restTicksMax;
    const isHeartbeatDue = this.#tickCount - this.#lastHeartbeatTick >= heartbeatTicks;
    if (isHeartbeatDue) {
      this.#lastHeartbeatTick = this.#tickCount;
      this.#hibernateAlone();
    }
    for (const [broker, link] of this.#links) {
      if (this.#tickCount - link.responseTick > silenceTicks) this.#noteSilence(link);
      if (this.#tickCount - link.heartbeatTick > patienceTicks) this.#wakeSilent(link);
      if (!isHeartbeatDue) continue;
      if (link.owesResponse) this.#send(broker, "link-heartbeat-response", false);
      link.owesResponse = false;
      if (link.ledGroups.size === 0 && !link.isReset) continue;
      const { isReset } = link;
      link.isReset = false;
      this.#send(broker, "link-heartbeat", isReset);
    }
    this.#wakeNext();
    this.#tickAwake();
  }

  /** Whether the election timeout is long enough for twice the interval between heartbeats. */
  get #mayDelayHeartbeats(): boolean {
    const { heartbeatTicks, electionTicks } = this.#options;
    return electionTicks >= 2 * heartbeatTicks * HEARTBEATS_PER_ELECTION_MIN;
  }

  get #restTicksMax(): number {
    if (!this.#mayDelayHeartbeats) return 1;
    const { heartbeatTicks, silenceTicks } = this.#options;
    return Math.min(2 * heartbeatTicks, Math.floor(silenceTicks / HEARTBEATS_PER_SILENCE));
  }

  #noteResponse(link: Link): void {
    link.responseTick = this.#tickCount;
    link.isSilent = false;
  }

  /** Wakes the leaders that need this link for their majority, so that they can step down. */
  #noteSilence(link: Link): void {
    if (link.isSilent) return;
    link.isSilent = true;
    const responds = (id: number): boolean => !this.#link(replicaIdentity(id).brokerId).isSilent;
    for (const group of link.ledGroups)
      if (!group.hibernation.keepsQuorum(responds)) this.wake(group);
  }

  /** Leaders on a crowded host get every second tick. Election timeouts stay exact. */
  #tickAwake(): void {
    const { markDirty } = this.#options;
    const skipsLeaders =
      this.#mayDelayHeartbeats && this.#awake.size > AWAKE_MAX && this.#tickCount % 2 === 0;
    for (const group of this.#awake) {
      if (skipsLeaders && group.role === "leader") continue;
      group.tick();
      if (group.node.hasReady()) markDirty(group);
    }
  }

  /** Groups with a single replica need no agreement. */
  #hibernateAlone(): void {
    for (const group of this.#awake) {
      if (!group.hibernation.mayHibernateAlone) continue;
      this.#alone.add(group);
      this.#hibernate(group);
    }
  }

  #hibernate(group: HostedGroup): void {
    group.hibernation.isHibernating = true;
    this.#recent.add(group);
    this.#awake.delete(group);
  }

  #wakeAll(groups: ReadonlySet<HostedGroup>): void {
    for (const group of groups) this.wake(group);
  }

  /**
   * Wakes the followers of a silent host. The silence so far counts towards their election timeout.
   */
  #wakeSilent({ followedGroups, heartbeatTick }: Link): void {
    // The current tick follows for all groups that are awake.
    const silentTicks = this.#tickCount - heartbeatTick - 1;
    for (const group of followedGroups) {
      this.wake(group);
      for (let i = 0; i < silentTicks; i++) group.node.tick();
      this.#options.markDirty(group);
    }
  }

  #send(to: BrokerId, type: LinkHeartbeat["type"], isReset: boolean): void {
    const { brokerId, send } = this.#options;
    send(to, { type, from: hostNumber(brokerId), to: hostNumber(to), term: 0, isReset });
  }

  #link(broker: BrokerId): Link {
    const known = this.#links.get(broker);
    if (known !== undefined) return known;
    const link: Link = {
      ledGroups: new Set(),
      followedGroups: new Set(),
      heartbeatTick: this.#tickCount,
      responseTick: this.#tickCount,
      isSilent: false,
      owesResponse: false,
      isReset: false,
    };
    this.#links.set(broker, link);
    return link;
  }
}

/**
 * The sender or receiver of a link heartbeat. Link heartbeats belong to hosts: any replica number
 * of the host will do.
 */
function hostNumber(brokerId: BrokerId): number {
  return replicaNumber({ brokerId, replicaEpoch: 0 as ReplicaEpoch });
}
