import {
  type BrokerId,
  CodedError,
  type GroupNumber,
  type Logger,
  Semaphore,
  type Timer,
} from "@stratalog/base";
import {
  describeRange,
  type LogRepairer,
  type RangeRepairResult,
  type RangeSource,
} from "@stratalog/log-store";
import { erasureMsOf, placedReplicas } from "@stratalog/metadata";
import type { DamagedRangeView, OffsetRangeView, RepairedRangeView } from "@stratalog/services";
import type { RunningReplica } from "../hosting/hosting.ts";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";
import { archiveSource } from "./archive-source.ts";
import { dropArchived } from "./drop-archived.ts";
import { FailingDisk } from "./failing-disk.ts";
import { obstacleToLoss } from "./obstacle-to-loss.ts";
import { PeerSource, serveRanges } from "./range-sources.ts";

const RETRY_MS = { first: 250, max: 10_000 };
/**
 * A source that restarts, lags, compacts or uploads can help a little later. So only this many
 * failed attempts, which take about ten minutes, are an error.
 */
const FAILURES_MAX = 64;
const WARNINGS_MAX = 5;
const NOT_TRIED = "its repair has not ended yet";

/** What a broker has repaired since its start, and what it still has to. */
export interface RangeRepairStatus {
  readonly repairedCount: number;
  readonly repairedBytes: number;
  readonly damaged: readonly DamagedRangeView[];
}

export interface RangeRepairerDependencies {
  readonly replicas: Pick<ReplicaRegistry, "runningReplica">;
  /** Hands a leadership to one of these brokers. */
  handTo(group: GroupNumber, brokers: readonly BrokerId[]): Promise<unknown>;
  wallMs(): number;
  readonly logger: Logger;
}

/** A log with damage. It has a timer or a queued attempt, never both. */
interface Patient {
  retryMs: number;
  problem: string;
  failureCount: number;
  /** Whether the replica has stored its state since the last damage was found. */
  isSaved: boolean;
  timer: Timer | undefined;
}

/** Repairs the damaged ranges of this broker's partitions, one log at a time, until none is left. */
export class RangeRepairer {
  readonly #local: LocalBroker;
  readonly #deps: RangeRepairerDependencies;
  readonly #patients = new Map<GroupNumber, Patient>();
  /** By the log's descriptor, so that a new replica begins without a record. */
  readonly #disks = new WeakMap<object, FailingDisk>();
  readonly #attempts = new Semaphore(1);
  readonly #listeners: ((range: RepairedRangeView) => void)[] = [];
  #repairedCount = 0;
  #repairedBytes = 0;
  #isStopped = false;

  constructor(local: LocalBroker, deps: RangeRepairerDependencies) {
    this.#local = local;
    this.#deps = deps;
  }

  start(): void {
    serveRanges(this.#local, this.#deps.replicas);
    this.#local.logs.repairers.watch((group) => {
      const known = this.#patients.get(group);
      if (known === undefined || known.timer !== undefined) {
        const untried = { retryMs: RETRY_MS.first, problem: NOT_TRIED, isSaved: false };
        this.#queue(group, { ...untried, failureCount: 0, timer: undefined });
        return;
      }
      // A queued attempt will see the new damage, and a running one is followed by another.
      known.retryMs = 0;
      known.isSaved = false;
    });
  }

  /** An attempt in progress ends when its log is closed. */
  stop(): void {
    this.#isStopped = true;
    for (const { timer } of this.#patients.values()) timer?.cancel();
  }

  status(): RangeRepairStatus {
    const damaged = [...this.#patients].flatMap(([group, { problem }]) => {
      const running = this.#deps.replicas.runningReplica(group);
      const holes = this.#reportedHoles(group);
      return running ? holes.map((hole) => ({ ...recordRange(running, hole), problem })) : [];
    });
    return { repairedCount: this.#repairedCount, repairedBytes: this.#repairedBytes, damaged };
  }

  /** For the cluster's health: the ranges that an attempt has failed to repair. */
  get warnings(): readonly string[] {
    const ranges = this.status().damaged.filter(({ problem }) => problem !== NOT_TRIED);
    const more = ranges.length - WARNINGS_MAX;
    const broker = `broker ${this.#local.brokerId}`;
    const named = ranges.slice(0, WARNINGS_MAX).map((range) => {
      const { topic, partition, problem } = range;
      return `${topic}/${partition}: ${describeRange(range)} damaged on ${broker}: ${problem}`;
    });
    return more > 0 ? [...named, `${more} more ranges are damaged on ${broker}`] : named;
  }

  onRepaired(listener: (range: RepairedRangeView) => void): void {
    this.#listeners.push(listener);
  }

  /** Resolves when each range that is known now has had an attempt. */
  settled(): Promise<void> {
    for (const [group, patient] of this.#patients) {
      if (patient.timer !== undefined) this.#queue(group, patient);
    }
    return this.#attempts.run(() => Promise.resolve());
  }

  /**
   * Damage among deleted records harms no reader, and goes with its segment. A log that has dropped
   * all its records keeps its newest segment at most until the next append.
   */
  #reportedHoles(group: GroupNumber): LogRepairer["holes"] {
    const { logs } = this.#local;
    const { logStartOffset: start = 0, nextOffset } = logs.group(group) ?? {};
    const holes = start > 0 && start === nextOffset ? [] : (logs.repairers.of(group)?.holes ?? []);
    const running = this.#deps.replicas.runningReplica(group);
    if (running !== undefined && rewritingOf(running) !== undefined) return holes;
    return holes.filter(({ fromOffset, toOffset }) => fromOffset >= start || toOffset > start);
  }

  #queue(group: GroupNumber, patient: Patient): void {
    if (this.#isStopped) return;
    this.#patients.get(group)?.timer?.cancel();
    patient.timer = undefined;
    this.#patients.set(group, patient);
    void this.#attempts.run(async () => {
      await this.#attempt(group, patient).catch((error: unknown) => {
        patient.problem = CodedError.from(error).message;
      });
      if (this.#isStopped || this.#local.logs.repairers.of(group)?.isNeeded !== true) {
        this.#patients.delete(group);
        return;
      }
      const { timers } = this.#local.steadyTime;
      patient.timer = timers.after(patient.retryMs, () => this.#queue(group, patient));
      patient.retryMs = Math.min(RETRY_MS.max, Math.max(RETRY_MS.first, 2 * patient.retryMs));
    });
  }

  async #attempt(group: GroupNumber, patient: Patient): Promise<void> {
    const running = this.#deps.replicas.runningReplica(group);
    const repairer = this.#local.logs.repairers.of(group);
    if (this.#isStopped || running === undefined || repairer?.isNeeded !== true) return;
    const { replica, wanted } = running;
    // A restart must not have to apply the damaged entries again.
    if (!patient.isSaved) {
      // Set before the wait, so that damage which is found meanwhile can clear it.
      patient.isSaved = true;
      if ((await replica.saveSnapshot?.()) === false) patient.isSaved = false;
    }
    const others = new Set(placedReplicas(wanted.partition).map(({ brokerId }) => brokerId));
    others.delete(this.#local.brokerId);
    const peers = [...others].map((broker) => new PeerSource(this.#local, running, broker));
    const isCompacted = replica.isCompacted?.() === true;
    const sources = [...peers, ...this.#archiveOf(running, repairer, patient, peers)];
    const result = await repairer.repair({ sources, isCompacted });
    this.#note(running, result);
    const verdict =
      this.#judgeDisk(group, result) ?? this.#judgeDeleted(running, repairer, patient);
    if (verdict !== undefined) await this.#giveUp(group, verdict, peers);
    if (!repairer.isNeeded) return;
    const intact = peers.filter(({ isIntact }) => isIntact).map(({ broker }) => broker);
    const lacksCopy =
      result.rewrittenCount === 0 && result.problems.size > 0 && intact.length === 0;
    const hasDropped = lacksCopy && (await this.#dropArchived(running, repairer, result));
    if (result.rewrittenCount > 0 || hasDropped) patient.retryMs = 0;
    if (hasDropped) return;
    // Without a problem, what is left was found during the attempt, or exceeded its size.
    if (result.problems.size > 0 || sources.length === 0) {
      this.#report(running, patient, result);
    }
    const isStuck = result.rewrittenCount === 0 && running.group.role === "leader";
    if (isStuck && intact.length > 0) await this.#deps.handTo(group, intact);
  }

  #archiveOf(
    { replica, wanted, group }: RunningReplica,
    repairer: LogRepairer,
    patient: Patient,
    peers: readonly PeerSource[],
  ): readonly RangeSource[] {
    const { logs } = this.#local;
    const { archive, service } = replica;
    const log = logs.group(group.group);
    if (archive?.status === undefined || log === undefined) return [];
    const source = archiveSource({
      archive,
      repairer,
      startOffset: service?.logStartOffset ?? 0,
      compactedOffset: replica.isCompacted?.() === true ? Infinity : log.tombstonesRemovedBelow,
      obstacleToLoss: () =>
        obstacleToLoss({
          isSaved: patient.isSaved,
          isLeader: group.role === "leader",
          set: wanted.partition,
          peers,
        }),
    });
    return [source];
  }

  /** An archive that may not fill a hole can still serve the readers. */
  async #dropArchived(
    running: RunningReplica,
    repairer: LogRepairer,
    { problems }: RangeRepairResult,
  ): Promise<boolean> {
    const log = this.#local.logs.group(running.group.group);
    if (log === undefined) return false;
    const fromOffset = log.logStartOffset;
    try {
      if (!(await dropArchived(running.replica, log, repairer))) return false;
    } catch (error) {
      problems.add(`the archive cannot help: ${CodedError.from(error).message}`);
      return false;
    }
    const range = recordRange(running, { fromOffset, toOffset: log.logStartOffset });
    this.#deps.logger.warn(
      { ...range },
      "the log is damaged, so the archive now serves these records",
    );
    return true;
  }

  #note(running: RunningReplica, { patches }: RangeRepairResult): void {
    for (const patch of patches) {
      const { source } = patch;
      const range = { ...recordRange(running, patch), source, atMs: this.#deps.wallMs() };
      this.#deps.logger.warn(range, "damaged entries were replaced by an intact copy");
      this.#repairedCount++;
      this.#repairedBytes += patch.sizeBytes;
      for (const listener of this.#listeners) listener(range);
    }
  }

  #report(running: RunningReplica, patient: Patient, result: RangeRepairResult): void {
    const problem = [...result.problems].join("; ") || "there is no other replica and no archive";
    const [hole] = this.#reportedHoles(running.group.group);
    const failureCount = ++patient.failureCount;
    if (hole !== undefined && (problem !== patient.problem || failureCount === FAILURES_MAX)) {
      const fields = { ...recordRange(running, hole), problem };
      const level = failureCount < FAILURES_MAX ? "warn" : "error";
      this.#deps.logger[level](fields, "damaged entries cannot be repaired yet");
    }
    patient.problem = problem;
  }

  /** Why a replica is to be replaced for its disk's sake, if it is. */
  #judgeDisk(group: GroupNumber, result: RangeRepairResult): string | undefined {
    const log = this.#local.logs.group(group);
    if (log === undefined) return undefined;
    const disk = this.#disks.getOrInsertComputed(log.descriptor, () => new FailingDisk());
    disk.note(result, this.#local.steadyTime.clock.monotonicMs());
    return disk.verdict && `the disk fails: ${disk.verdict}`;
  }

  /**
   * The other replicas may have dropped a segment of deleted records, and can then never fill a
   * hole in it. Such a hole harms no reader, but would keep this replica from rewriting its log.
   */
  #judgeDeleted(running: RunningReplica, { isDamageDeleted }: LogRepairer, { retryMs }: Patient) {
    const rewriting = rewritingOf(running);
    if (retryMs < RETRY_MS.max || !isDamageDeleted || rewriting === undefined) return undefined;
    return `damage among deleted records keeps it from ${rewriting}`;
  }

  /**
   * Has a replica replaced, but only while the others are a majority and are known to have every
   * record. Replicas that lack only deleted records go one at a time, the lowest broker id first.
   */
  async #giveUp(group: GroupNumber, reason: string, peers: readonly PeerSource[]): Promise<void> {
    const { brokerId, logs } = this.#local;
    const log = logs.group(group);
    if (log === undefined || peers.length < 2) return;
    // Any entries will do: the answer says whether the peer knows of damage.
    const fromIndex = log.firstIndex;
    const probe = { fromIndex, toIndex: log.lastIndex + 1, fromOffset: 0, toOffset: 0 };
    await Promise.allSettled(peers.map((peer) => peer.fetch({ ...probe, cleanOffset: 0 })));
    const damaged = peers.filter(({ isIntact }) => !isIntact);
    const isFirst =
      logs.repairers.of(group)?.isDamageDeleted === true &&
      damaged.every((peer) => peer.isDamageDeleted && peer.broker > brokerId);
    // The new replica needs an intact one to copy from.
    if (damaged.length === 0 || (isFirst && damaged.length < peers.length)) log.markDamaged(reason);
  }
}

/** The work that a replica cannot do while it has any hole. */
function rewritingOf({ wanted, replica }: RunningReplica): "erasing" | "compacting" | undefined {
  if (erasureMsOf(wanted.topic.config) !== undefined) return "erasing";
  return replica.isCompacted?.() === true ? "compacting" : undefined;
}

function recordRange(
  { wanted }: RunningReplica,
  { fromOffset, toOffset }: Pick<OffsetRangeView, "fromOffset" | "toOffset">,
): OffsetRangeView {
  return { topic: wanted.topic.name, partition: wanted.partition.partition, fromOffset, toOffset };
}
