import {
  afterPeriod,
  type BrokerId,
  decodeJson,
  encodeJson,
  type GroupNumber,
  type Logger,
  replicaIdentity,
  shape,
  type Timer,
  type Timers,
  type TopicId,
} from "@stratalog/base";
import { contradictionReason, type LogStore } from "@stratalog/log-store";
import { type MetadataImage, resolveTopicConfig, storedTopic } from "@stratalog/metadata";
import type { PeerHub, RaftHost } from "@stratalog/raft-host";
import { answerAudit, AUDIT, type AuditQuery } from "./audit-call.ts";
import { LogAudit, type Verdict } from "./log-audit.ts";
import { RecoveredTails } from "./recovered-tails.ts";

const SWEEP_MS = 50;
/** A broker that returns may win an election before it has compared its own log. */
const STANDBY_SWEEPS = 60;
const QUERIES_MAX = 256;
/** A query can be lost while a peer reconnects, and logs wait for the answer. */
const CALL_TIMEOUT_MS = { first: 250, max: 8_000 };
const CONTRADICTION = "contradiction";
const contradictionShape = shape.object({ group: shape.integer(0), reason: shape.text });

interface OpenAudit {
  readonly audit: LogAudit;
  /** The leader with whose log this one is known to agree. */
  agreedLeader: BrokerId | undefined;
  /** Sweeps for which the audit stays ready for another leader. */
  standbySweeps: number;
}

export interface ReplicaAuditsOptions {
  readonly hub: PeerHub;
  readonly host: RaftHost;
  readonly logs: LogStore;
  readonly timers: Timers;
  readonly logger: Logger;
  image(): MetadataImage;
}

/**
 * Compares each follower's log with its leader's once after a start or a lost connection. This
 * finds what the terms in Raft's messages cannot show of a disk that went back in time: two leaders
 * in one term, and tombstones that a replica will never get.
 */
export class ReplicaAudits {
  readonly #options: ReplicaAuditsOptions;
  readonly #open = new Map<GroupNumber, OpenAudit>();
  /** The leaders that are being asked. */
  readonly #asked = new Set<BrokerId>();
  /** By leader: doubles with each call that fails, so that a slow disk still gets to answer. */
  readonly #timeoutsMs = new Map<BrokerId, number>();
  readonly #tails: RecoveredTails;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: ReplicaAuditsOptions) {
    this.#options = options;
    this.#tails = new RecoveredTails(options.logs);
    const { hub, logger } = options;
    AUDIT.serve(hub.calls, (queries) => answerAudit(options, queries));
    hub.listen({ onPeerUp: (peer) => this.#meet(peer) });
    hub.gossip.on(CONTRADICTION, (peer, body) => {
      const decoded = decodeJson(body, contradictionShape);
      if (decoded.ok) logger.error({ peer, ...decoded.value }, `broker ${peer} stopped a replica`);
    });
  }

  /** Begins with the logs on the disk, before any of them has got a message. */
  start(): void {
    this.#openAll({ isFromDisk: true });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#open.clear();
  }

  /**
   * Whether a log must take no entries from a leader before it is compared with that leader's. A
   * state machine cannot apply the commands of another history, and a compacted log that catches up
   * no longer shows that it missed tombstones. Other logs are too many to wait.
   */
  holds(group: GroupNumber, leader: BrokerId): boolean {
    const open = this.#open.get(group);
    if (open === undefined || open.agreedLeader === leader) return false;
    const isPartition = this.#options.logs.group(group)?.descriptor.kind === "partition";
    return !isPartition || (open.audit.mustWait && this.#isRewritten(group));
  }

  /** Whether a leader may replace entries now. Stops the replica if they have to be kept. */
  mayTruncate(group: GroupNumber, fromIndex: number): boolean {
    const log = this.#options.logs.group(group);
    const verdict = log === undefined ? "discard" : this.#tails.judge(log, fromIndex);
    if (verdict === "keep") {
      this.contradict(group, `the leader lacks the entries from index ${fromIndex} on`);
    }
    return verdict === "discard";
  }

  /**
   * Stops a replica for good and has its files kept. The other brokers log it too: which of the two
   * histories goes on is chance, and either may be the one that the operator wants.
   */
  contradict(group: GroupNumber, detail: string): void {
    const { logs, hub } = this.#options;
    const reason = contradictionReason(detail);
    this.#tails.noteRollback();
    logs.group(group)?.markDamaged(reason);
    hub.gossip.broadcast(CONTRADICTION, encodeJson({ group, reason }));
  }

  #isRewritten(group: GroupNumber): boolean {
    // The cast is safe: the descriptor was made from the topic.
    const topicId = this.#options.logs.group(group)?.descriptor.topicId as TopicId | undefined;
    const topic = topicId === undefined ? undefined : storedTopic(this.#options.image(), topicId);
    if (topic === undefined) return false;
    const { compaction, erasureMs } = resolveTopicConfig(topic.config);
    return compaction !== undefined || erasureMs !== undefined;
  }

  #leaderOf(group: GroupNumber): BrokerId | undefined {
    const leader = this.#options.host.group(group)?.leader;
    return leader === undefined ? undefined : replicaIdentity(leader).brokerId;
  }

  /** Whether there is nothing to ask the present leader. */
  #standsBy(group: GroupNumber, { agreedLeader }: OpenAudit): boolean {
    if (this.#options.host.group(group)?.role === "leader") return true;
    return agreedLeader !== undefined && agreedLeader === this.#leaderOf(group);
  }

  #hasPending(): boolean {
    return [...this.#open].some(([group, open]) => !this.#standsBy(group, open));
  }

  #openAll(origin: { readonly isFromDisk: boolean }): void {
    const { logs } = this.#options;
    for (const { group, state, descriptor } of logs.groups()) {
      const log = logs.group(group);
      const open = this.#open.get(group);
      // An audit that only stands by is renewed, because the log has grown since.
      const isUnanswered = open !== undefined && !this.#standsBy(group, open);
      if (log === undefined || state === "damaged" || isUnanswered) continue;
      if ((descriptor.kind === "partition" ? log.nextOffset : log.lastIndex) === 0) continue;
      const audit = new LogAudit(log, origin);
      this.#open.set(group, { audit, agreedLeader: this.#leaderOf(group), standbySweeps: 0 });
    }
    this.#sweepSoon();
  }

  /** A peer that connects may come with any past. */
  #meet(peer: BrokerId): void {
    this.#timeoutsMs.delete(peer);
    this.#openAll({ isFromDisk: false });
    for (const open of this.#open.values()) {
      open.standbySweeps = STANDBY_SWEEPS;
      if (open.agreedLeader === peer) open.agreedLeader = undefined;
    }
  }

  #sweepSoon(): void {
    if (this.#isStopped || this.#open.size === 0) return;
    this.#timer ??= afterPeriod(this.#options.timers, SWEEP_MS, () => {
      this.#timer = undefined;
      this.#sweep();
      this.#tails.noteSweep({ areAuditsPending: this.#hasPending() });
      this.#sweepSoon();
    });
  }

  #sweep(): void {
    const { logs, logger } = this.#options;
    const byLeader = new Map<BrokerId, GroupNumber[]>();
    for (const [group, open] of this.#open) {
      const leader = this.#leaderOf(group);
      const hasEnded = logs.group(group) !== open.audit.log;
      if (hasEnded) this.#open.delete(group);
      if (hasEnded || leader === undefined) continue;
      if (this.#standsBy(group, open)) {
        if (open.standbySweeps-- === 0) this.#open.delete(group);
      } else if (!this.#asked.has(leader)) {
        const groups = byLeader.getOrInsert(leader, []);
        // Logs that wait go first.
        if (this.holds(group, leader)) groups.unshift(group);
        else groups.push(group);
      }
    }
    for (const [leader, groups] of byLeader) {
      this.#asked.add(leader);
      void this.#ask(leader, groups)
        .catch((error: unknown) =>
          logger.debug({ leader, error }, "logs could not be compared yet"),
        )
        .finally(() => this.#asked.delete(leader));
    }
  }

  async #ask(leader: BrokerId, groups: readonly GroupNumber[]): Promise<void> {
    const { hub, host, logs } = this.#options;
    const asked = new Map<number, readonly [GroupNumber, OpenAudit]>();
    const queries: AuditQuery[] = [];
    const timeoutMs = this.#timeoutsMs.get(leader) ?? CALL_TIMEOUT_MS.first;
    // A slow leader could never read all logs within the longest timeout, so it gets fewer at once.
    const count = (QUERIES_MAX * CALL_TIMEOUT_MS.first) / timeoutMs;
    for (const group of groups.slice(0, count)) {
      const [open, replica] = [this.#open.get(group), host.group(group)?.self];
      if (open === undefined || replica === undefined) continue;
      if (this.#isRewritten(group)) await open.audit.measure();
      asked.set(group, [group, open]);
      queries.push({ group, replica, indexes: open.audit.indexes });
    }
    this.#timeoutsMs.set(leader, Math.min(2 * timeoutMs, CALL_TIMEOUT_MS.max));
    const answers = await AUDIT.ask(hub.calls, leader, queries, {
      timeoutMs,
    });
    this.#timeoutsMs.set(leader, timeoutMs);
    for (const answer of answers) {
      const [group, open] = asked.get(answer.group) ?? [];
      if (group === undefined || open === undefined || this.#isStopped) continue;
      const verdict = await open.audit.judge(answer);
      if (verdict.type === "agrees") open.agreedLeader = leader;
      else if (logs.group(group) === open.audit.log) this.#conclude(group, verdict);
    }
  }

  #conclude(group: GroupNumber, verdict: Verdict): void {
    if (!("reason" in verdict) || this.#isStopped) return;
    this.#open.delete(group);
    if (verdict.type === "contradicts") this.contradict(group, verdict.reason);
    else this.#options.logs.group(group)?.markDamaged(verdict.reason);
  }
}
