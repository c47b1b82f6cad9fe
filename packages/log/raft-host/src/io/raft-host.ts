import {
  assert,
  type BrokerId,
  CodedError,
  type GroupNumber,
  present,
  replicaIdentity,
} from "@stratalog/base";
import type { ReplicaId, SnapshotMessage, Want } from "raft-ts";
import { LINK_GROUP, NO_FRAMES, type WireMessage } from "../core/wire-message.ts";
import type { Lane, PeerDownReason } from "../ports/peer-link.ts";
import type { AddGroupOptions, RaftGroup } from "../ports/raft-group.ts";
import type { GroupHost } from "./group-host.ts";
import {
  DEFAULT_HOST_LIMITS,
  type HostLimits,
  type HostStats,
  type HostTiming,
  type RaftHostOptions,
  timingOf,
} from "./host-options.ts";
import { HostedGroup } from "./hosted-group.ts";
import { Inbox } from "./inbox.ts";
import { type ProposalBudgets, proposalBudgets } from "./leadership.ts";
import { Elections } from "./liveness/elections.ts";
import { Hibernation } from "./liveness/hibernation.ts";
import { StoppedReplicas } from "./liveness/stopped-replicas.ts";
import { TickSource } from "./liveness/tick-source.ts";
import { FetchQueue } from "./log-adapter.ts";
import { Outbox } from "./outbox.ts";
import { OversizedSnapshots } from "./oversized-snapshots.ts";
import { DiskBudget } from "./disk-budget.ts";
import { SnapshotSender } from "./snapshot-transfer.ts";
import { ReadyLoop } from "./ready-loop.ts";

/** Ticks between writes of commit indexes that changed without any other write. */
const COMMIT_WRITE_TICKS = 20;

/**
 * Runs many Raft groups on one event loop. A message, tick or proposal marks its group as dirty. At
 * the end of the loop's turn, all dirty groups share one storage write, and one batch of messages
 * per lane (one of the connections to a peer). Only work that needs durable state waits for the
 * disk. Idle groups hibernate: they get no ticks.
 */
export class RaftHost {
  readonly #options: RaftHostOptions;
  readonly #limits: HostLimits;
  readonly #timing: HostTiming;
  readonly #groups = new Map<GroupNumber, HostedGroup>();
  readonly #readyLoop: ReadyLoop;
  readonly #outbox: Outbox;
  readonly #fetches: FetchQueue;
  readonly #elections: Elections;
  readonly #hibernation: Hibernation;
  readonly #budgets: ProposalBudgets;
  readonly #diskBudget: DiskBudget;
  readonly #snapshotSender: SnapshotSender;
  readonly #oversized: OversizedSnapshots;
  readonly #inbox: Inbox;
  readonly #stopped: StoppedReplicas;
  readonly #ticks: TickSource;
  readonly #groupHost = this.#createGroupHost();
  #commitWriteTick = 0;
  #state: "new" | "started" | "stopped" = "new";

  constructor(options: RaftHostOptions) {
    this.#options = options;
    this.#limits = { ...DEFAULT_HOST_LIMITS, ...options.limits };
    const { clock, timers, peers, codec, storage } = options;
    this.#timing = timingOf(options);
    const { electionTicks, heartbeatTicks } = this.#timing;
    this.#fetches = new FetchQueue(this.#limits.fetchCountMax, timers);
    this.#budgets = proposalBudgets(this.#limits);
    this.#diskBudget = new DiskBudget(
      options.takesRecords ?? (() => true),
      () => this.#readyLoop.count,
    );
    this.#outbox = new Outbox({
      peers,
      codec,
      batchBytesMax: this.#limits.batchBytesMax,
      onUndelivered: (to, message) => this.#handleUndelivered(to, message),
    });
    this.#readyLoop = new ReadyLoop({
      storage,
      timers,
      outbox: this.#outbox,
      onDurable: options.onDurable,
      isHere: (group) => this.#groups.get(group.group) === group,
      markDirty: (group) => this.#markDirty(group),
    });
    this.#snapshotSender = new SnapshotSender({
      peers,
      codec,
      partBytes: this.#limits.snapshotPartBytes,
      onOutcome: (group, to, outcome) => {
        this.#groups.get(group)?.node.reportSnapshot(to, outcome);
        this.#markDirty(this.#groups.get(group));
      },
    });
    this.#oversized = new OversizedSnapshots(options, this.#limits.snapshotBytesMax);
    this.#elections = new Elections({
      clock,
      timers,
      random: options.random,
      group: (group) => this.#groups.get(group),
      markDirty: (group) => this.#markDirty(group),
    });
    this.#hibernation = new Hibernation({
      brokerId: options.brokerId,
      heartbeatTicks,
      electionTicks,
      silenceTicks: Math.floor(electionTicks / 2),
      send: (to, message) => {
        this.#outbox.add(to, { group: LINK_GROUP, message, frames: NO_FRAMES });
        this.#readyLoop.schedule();
      },
      markDirty: (group) => this.#markDirty(group),
      onAwake: () => this.#ticks.endRest(),
    });
    this.#stopped = new StoppedReplicas((to, message) => {
      this.#send(to, message);
      this.#readyLoop.schedule();
    });
    this.#inbox = this.#createInbox();
    this.#ticks = this.#createTicks();
  }

  /** Starts to tick. Groups may be added before and after. */
  start(): void {
    assert(this.#state === "new", () => `start of a Raft host that is ${this.#state}`);
    this.#state = "started";
    this.#ticks.start();
  }

  /**
   * Stops all groups. Resolves when every write is durable or, as on a full disk, abandoned by the
   * storage. Does not hand over leaderships: the caller does that first.
   */
  async stop(): Promise<void> {
    this.#state = "stopped";
    this.#ticks.stop();
    this.#elections.stop();
    // After a restart, only the stored commit index protects acknowledged entries from a leader
    // whose disk was rolled back.
    this.#readyLoop.writeCommits([...this.#groups.values()]);
    for (const group of this.#groups.values()) group.close();
    this.#groups.clear();
    this.#readyLoop.clear();
    await this.#readyLoop.drain();
  }

  /** Adds a group whose log exists in the storage. It takes part from the next turn on. */
  addGroup(options: AddGroupOptions): RaftGroup {
    const { group, self } = options;
    assert(!this.#groups.has(group), () => `group ${group} is on this host already`);
    assert(
      replicaIdentity(self).brokerId === this.#options.brokerId,
      () => `replica ${self} is not ours`,
    );
    const hosted = new HostedGroup({
      host: this.#groupHost,
      view: this.#options.storage.view(group),
      codec: this.#options.codec,
      limits: this.#limits,
      budgets: this.#budgets,
      diskBudget: this.#diskBudget,
      clock: this.#options.clock,
      ...this.#timing,
      random: (bound) => this.#options.random.below(bound),
      ...options,
    });
    this.#groups.set(group, hosted);
    this.#stopped.drop(group);
    this.#hibernation.add(hosted);
    this.#markDirty(hosted);
    this.#elections.handleAdded(hosted, options);
    return hosted;
  }

  /**
   * Removes a group from this host. Resolves when its last write has completed, so that the caller
   * may delete its log. For a failed replica, this host keeps answering the other replicas that it
   * has stopped.
   */
  async removeGroup(group: GroupNumber): Promise<void> {
    const hosted = this.#groups.get(group);
    if (hosted?.hasFailed !== true) this.#stopped.drop(group);
    if (hosted === undefined) return;
    this.#forget(hosted);
    await this.#readyLoop.whenDone(hosted);
  }

  /**
   * Stops a replica whose log is damaged. If it led, the others elect a new leader at once. Does
   * nothing when the replica does not run here or has failed already.
   */
  failGroup(group: GroupNumber, reason: string): void {
    this.#groups.get(group)?.fail({ reason, isDamaged: true });
  }

  /**
   * Registers a replica that must never run on this broker. Replicas that send it a message get a
   * `stopped` notice.
   */
  refuseGroup(group: GroupNumber, self: ReplicaId): void {
    assert(!this.#groups.has(group), () => `group ${group} runs on this host`);
    this.#stopped.add(group, self, []);
  }

  group(group: GroupNumber): RaftGroup | undefined {
    return this.#groups.get(group);
  }

  stats(): HostStats {
    let leaderCount = 0;
    for (const group of this.#groups.values()) if (group.role === "leader") leaderCount++;
    return {
      groupCount: this.#groups.size,
      leaderCount,
      campaignCount: this.#elections.counts.campaign,
      electedCount: this.#elections.counts.elected,
      hibernatingCount: this.#hibernation.hibernatingCount,
      drainCount: this.#readyLoop.count,
      stallCount: this.#ticks.stallCount,
      uncommittedBytes: this.#budgets.data.totalBytes + this.#budgets.command.totalBytes,
      strayMessageCount: this.#stopped.strayCount,
    };
  }

  /**
   * Takes a Raft batch from a peer. Throws MalformedMessageError for any other bytes, before it
   * acts on them.
   */
  handlePeerMessage(from: BrokerId, _lane: Lane, payload: Uint8Array): void {
    if (this.#state === "stopped" || this.#options.takesPart?.() === false) return;
    this.#inbox.receive(from, payload);
  }

  onPeerUp(peer: BrokerId): void {
    // Nothing is sent now: each leader's next heartbeat finds its follower on that peer.
    this.#hibernation.handlePeerUp(peer);
    this.#elections.handlePeerUp(peer);
  }

  /**
   * Called when a peer cannot be reached. A refused connection proves that its process is dead:
   * followers of that process need not wait for the election timeout.
   */
  onPeerDown(peer: BrokerId, reason: PeerDownReason): void {
    this.#snapshotSender.abort(peer);
    this.#hibernation.handlePeerDown(peer);
    if (reason === "refused") this.#elections.handleDead(peer, this.#groups.values());
  }

  /** Called when a full lane has room again. */
  onDrained(peer: BrokerId, lane: Lane): void {
    if (lane === "bulk") this.#snapshotSender.resume(peer);
  }

  #createInbox(): Inbox {
    const { brokerId, clock, codec, holdsEntries = () => false } = this.#options;
    return new Inbox({
      brokerId,
      clock,
      codec,
      limits: this.#limits,
      group: (group) => this.#groups.get(group),
      hibernation: this.#hibernation,
      elections: this.#elections,
      markDirty: (group) => this.#markDirty(group),
      diskBudget: this.#diskBudget,
      holdsEntries,
      mayTruncate: this.#options.mayTruncate ?? (() => true),
      onStray: (message) => this.#stopped.answer(message, this.#groups.get(message.group)?.self),
    });
  }

  #createTicks(): TickSource {
    const { tickMs, electionMs } = this.#timing;
    return new TickSource({
      ...this.#options,
      tickMs,
      stallMs: Math.max(electionMs / 3, tickMs * 4),
      onTick: () => this.#tick(),
      restTicks: () => this.#hibernation.restTicks,
      onRested: (tickCount) => this.#hibernation.skip(tickCount),
    });
  }

  #createGroupHost(): GroupHost<HostedGroup> {
    return {
      isAbsent: (replica) => !this.#reaches(replicaIdentity(replica).brokerId),
      store: (group, write) => {
        if (this.#groups.get(group.group) === group) this.#readyLoop.writeState(group, write);
      },
      onLeaderDemoted: (group) => this.#elections.handleStopped(group, group.node.leader),
      follow: (group) => this.#hibernation.follow(group),
      onRole: (from, to) => this.#elections.handleRole(from, to),
      onCandidateRefused: (group) => this.#elections.handleRefused(group),
      markDirty: (group) => this.#markDirty(group),
      resume: (group) => {
        if (this.#groups.get(group.group) === group) this.#readyLoop.add(group);
      },
      send: (to, message) => this.#send(to, message),
      sendSnapshot: (group, message) => this.#sendSnapshot(group, message),
      wasTooLarge: (group) => this.#oversized.isRecent(group),
      fetch: (group, want) => this.#fetch(group, want),
      onFailed: (group, failure) => {
        // A write of a removed group may still fail, as on a full disk while the broker stops.
        if (this.#groups.get(group.group) !== group) return;
        this.#options.logger.error({ group: group.group, ...failure }, "stopped a replica");
        this.#elections.drop(group.group);
        this.#hibernation.drop(group);
        this.#stopped.add(group.group, group.self, group.members.others);
        this.#options.onGroupFailed?.(group.group, failure);
      },
    };
  }

  #markDirty(group: HostedGroup | undefined): void {
    if (group === undefined || this.#groups.get(group.group) !== group) return;
    this.#hibernation.wake(group);
    this.#readyLoop.add(group);
  }

  #tick(): void {
    this.#hibernation.tick();
    const { tickCount } = this.#hibernation;
    if (tickCount - this.#commitWriteTick < COMMIT_WRITE_TICKS) return;
    this.#commitWriteTick = tickCount;
    this.#readyLoop.writeCommits(this.#hibernation.takeActive());
  }

  /** False for this broker itself: a message to it is for a replica that was replaced here. */
  #reaches(broker: BrokerId): boolean {
    const { brokerId, peers, takesPart } = this.#options;
    return broker !== brokerId && peers.isUp(broker) && takesPart?.() !== false;
  }

  #send(to: number, message: WireMessage): void {
    const { brokerId } = replicaIdentity(to);
    if (this.#reaches(brokerId)) this.#outbox.add(brokerId, message);
    else this.#handleUndelivered(brokerId, message);
  }

  #sendSnapshot(group: GroupNumber, message: SnapshotMessage): void {
    const bytes = present(message.snapshot.data, "snapshot data").byteLength;
    if (this.#oversized.admit(group, message.to, bytes)) this.#snapshotSender.send(group, message);
    else this.#groups.get(group)?.node.reportSnapshot(message.to, "failed");
  }

  #fetch(hosted: HostedGroup, want: Want): void {
    const { group, view } = hosted;
    const isHere = (): boolean => this.#groups.get(group) === hosted;
    this.#fetches.add({
      group,
      view,
      want,
      onFrames: (frames) => {
        if (isHere()) hosted.acceptFetched(want.for, frames);
      },
      onHole: () => hosted.passHole(want),
      onError: (error) => {
        if (!isHere()) return;
        const isDamaged = CodedError.is(error) && error.code === "STORAGE_DAMAGED";
        hosted.fail({ reason: `the log cannot be read: ${String(error)}`, isDamaged });
      },
    });
  }

  /**
   * The link did not take a message. The core then probes that follower instead of streaming to it.
   */
  #handleUndelivered(to: BrokerId, { group, message }: WireMessage): void {
    if (message.type === "link-heartbeat") this.#hibernation.handleUndelivered(to, message);
    if (message.type !== "append") return;
    const hosted = this.#groups.get(group);
    hosted?.node.reportUnreachable(message.to);
    this.#markDirty(hosted);
  }

  #forget(hosted: HostedGroup): void {
    const { group } = hosted;
    this.#hibernation.drop(hosted);
    this.#groups.delete(group);
    this.#readyLoop.drop(hosted);
    this.#elections.drop(group);
    this.#fetches.drop(group);
    this.#snapshotSender.drop(group);
    this.#oversized.drop(group);
    this.#inbox.drop(group);
    hosted.close();
  }
}
