import {
  type BrokerId,
  type Clock,
  type GroupNumber,
  shape,
  type Shaped,
  sleep,
  slowestWallMs,
  withTimeout,
} from "@stratalog/base";
import {
  erasureMsOf,
  groupShape,
  isArchived,
  storedResultsOf,
  type TopicImage,
} from "@stratalog/metadata";
import type { ErasedReplica, Eraser } from "@stratalog/partition";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import type { RunningReplica } from "../hosting/hosting.ts";
import type { LocalBroker } from "../local-broker.ts";
import { askAllBrokers } from "./ask-all-brokers.ts";
import type { ResultEraser } from "./result-eraser.ts";

const MARGIN_MS_MAX = 3_600_000;
/** An obstacle must last this long, because a new leader or a repair has some that soon pass. */
const BLOCKED_MS = 60_000;
/** A replica waits this long for a search of results, and again for its key index. */
const WAIT_MS = 500;
const POLL_MS = 20;
const count = shape.integer(0);

const answerShape = shape.object({
  group: groupShape,
  leads: shape.flag,
  highWatermark: count,
  /** False if the replica may have marks that it cannot find yet. */
  isSure: shape.flag,
  /** For its oldest mark that the archive has not carried out. */
  dueMs: shape.optional(shape.integer()),
});
type Answer = Shaped<typeof answerShape>;

/** Asks a broker's replicas for the erasures that their archives owe. */
const UNFINISHED = declareCall({
  method: "erasure.unfinished",
  callers: "members",
  request: jsonBody(shape.object({ groups: shape.list(groupShape) })),
  answer: jsonBody(shape.object({ answers: shape.list(answerShape) })),
});

/** What the replicas of a topic and of its results know of the erasures that its archive owes. */
export interface ArchiveDebt {
  /** When the archive must go, if the topic is purged. Undefined: no erasure is unfinished. */
  readonly dueMs: number | undefined;
  /** Whether each partition's leader has given a complete answer. */
  readonly isSure: boolean;
}

export interface UnfinishedErasuresOptions {
  readonly eraser: Pick<Eraser, "replicas" | "pendingOf">;
  readonly results: Pick<ResultEraser, "searchNow">;
  readonly runningReplica: (group: GroupNumber) => RunningReplica | undefined;
  /** The clock of the records. */
  readonly clock: Clock;
}

/** The end of an erasure's deadline that is left for removing the files and objects of a whole topic. */
function marginMsOf(withinMs: number): number {
  return Math.min(Math.floor(withinMs / 4), MARGIN_MS_MAX);
}

/** When a topic must go, so that the deadline of an erasure from `markMs` is kept. */
function dueMsOf(markMs: number, withinMs: number): number {
  return Math.floor(markMs) + withinMs - marginMsOf(withinMs);
}

/**
 * Finds the erasures that the end of a topic would leave unfinished. It does not use the check that
 * confirms erasures, which fails for those of years ago while any broker is down.
 */
export class UnfinishedErasures {
  readonly #local: LocalBroker;
  readonly #options: UnfinishedErasuresOptions;
  /** By log: since when, on the monotonic clock, it is blocked during one deletion. */
  readonly #blocked = new WeakMap<object, { deletedMs: number; sinceMs: number }>();

  constructor(local: LocalBroker, options: UnfinishedErasuresOptions) {
    this.#local = local;
    this.#options = options;
    UNFINISHED.serve(local.calls, ({ groups }) => this.#answers(groups));
  }

  /** Never rejects. A partition without a leader is judged by its most advanced replica. */
  async debtOf(topic: TopicImage, timeoutMs: number): Promise<ArchiveDebt> {
    const { image } = this.#local.view;
    const withinMs = erasureMsOf(topic.config);
    if (withinMs === undefined || !isArchived(topic.config)) {
      return { dueMs: undefined, isSure: true };
    }
    const results = (topic.queues ?? []).flatMap((queue) => storedResultsOf(image, queue) ?? []);
    // The results come second. An erasure that has left the jobs' archive by then has marks there.
    const partMs = Math.ceil(results.length === 0 ? timeoutMs : timeoutMs / 2);
    const answers = [...(await this.#ask([topic], partMs)), ...(await this.#ask(results, partMs))];
    const endMs = topic.deletion?.deletedMs ?? this.#options.clock.wallMs();
    // A mark normally waits for half of its deadline, so an unknown one has the other half left.
    const guessMs = Math.floor(endMs + withinMs / 4);
    const times = answers.flatMap((one) => one?.dueMs ?? (one?.isSure === true ? [] : guessMs));
    return {
      // A mark's timestamp may lie in the future.
      dueMs: times.length === 0 ? undefined : Math.min(dueMsOf(endMs, withinMs), ...times),
      isSure: answers.every((one) => one?.leads === true && one.isSure),
    };
  }

  /**
   * Whether only a purge can keep the deadline of an erasure in this broker's replica of a deleted
   * topic. Call it every second. The deletion can be undone for the margin's time in any case, so
   * that an erasure which was late before does not make a wrong deletion final.
   */
  async needsPurge(group: GroupNumber, deletedMs: number): Promise<boolean> {
    const { eraser, runningReplica, clock } = this.#options;
    const [running, erased] = [runningReplica(group), eraser.replicas.get(group)];
    if (running === undefined || erased === undefined) return false;
    const { log, withinMs } = erased;
    const markMs = await this.#blockedMarkMs(running, erased);
    if (markMs === undefined) {
      this.#blocked.delete(log);
      return false;
    }
    const [nowMs, known] = [clock.monotonicMs(), this.#blocked.get(log)];
    const sinceMs = known?.deletedMs === deletedMs ? known.sinceMs : nowMs;
    this.#blocked.set(log, { deletedMs, sinceMs });
    const marginMs = marginMsOf(withinMs);
    const dueMs = Math.max(dueMsOf(Math.min(markMs, deletedMs), withinMs), deletedMs + marginMs);
    const hasLasted = nowMs - sinceMs >= Math.min(marginMs, BLOCKED_MS);
    return hasLasted && slowestWallMs(clock, withinMs) >= dueMs;
  }

  /**
   * The time of the oldest mark that waiting will not carry out. The queues and the settings of a
   * deleted topic stay as they are, whereas transactions, the key index and uploads go on.
   */
  async #blockedMarkMs(
    { group, replica: { archive } }: RunningReplica,
    erased: ErasedReplica,
  ): Promise<number | undefined> {
    const { log, replica } = erased;
    const hasFailed = this.#options.eraser.pendingOf(erased)?.hasFailed === true;
    const isBroken = hasFailed || log.damagedEndOffset !== undefined;
    // A follower may not have heard yet that a job has finished, or that a base was uploaded.
    const leads = group.isLeaderReady;
    const heldOffset = isBroken ? 0 : leads ? replica.erasureHold?.offset : undefined;
    const isHeld = heldOffset !== undefined && heldOffset < replica.highWatermark;
    const ofLog = isHeld
      ? await erased.findMark(Math.max(log.erasedOffset, heldOffset))
      : undefined;
    const pausedOffset =
      leads && archive?.status?.isPaused === true ? archive.erasedOffset : undefined;
    const ofArchive = pausedOffset === undefined ? undefined : await erased.findMark(pausedOffset);
    const times = [ofLog, ofArchive].flatMap((mark) => mark?.timestampMs ?? []);
    return times.length === 0 ? undefined : Math.min(...times);
  }

  /** The best answer for each partition. */
  async #ask(
    topics: readonly TopicImage[],
    timeoutMs: number,
  ): Promise<readonly (Answer | undefined)[]> {
    const { calls, brokerId: self, isUp, steadyTime } = this.#local;
    const partitions = topics.flatMap((topic) => topic.partitions);
    const ask = async (broker: BrokerId): Promise<readonly Answer[]> => {
      const groups = partitions
        .filter(({ replicas }) => replicas.some(({ brokerId }) => brokerId === broker))
        .map(({ group }) => group);
      if (groups.length === 0 || (broker !== self && !isUp(broker))) return [];
      const { answers } = await (broker === self
        ? withTimeout(steadyTime.timers, this.#answers(groups), { timeoutMs, what: "the search" })
        : UNFINISHED.ask(calls, broker, { groups }, { timeoutMs }));
      return answers;
    };
    const all = [...(await askAllBrokers(this.#local, ask)).values()];
    const byGroup = Map.groupBy(
      all.flatMap((answers) => (typeof answers === "string" ? [] : answers)),
      ({ group }) => group,
    );
    // A deposed leader may not know it yet, so the high watermark counts first.
    const byProgress = (a: Answer, b: Answer): number =>
      b.highWatermark - a.highWatermark || Number(b.leads) - Number(a.leads);
    return partitions.map(({ group }) => byGroup.get(group)?.toSorted(byProgress)[0]);
  }

  async #answers(groups: readonly GroupNumber[]) {
    const answers = await Promise.all(groups.map((group) => this.#answer(group).catch(() => [])));
    return { answers: answers.flat() };
  }

  async #answer(group: GroupNumber): Promise<readonly Answer[]> {
    const { eraser, results, runningReplica } = this.#options;
    const { timers } = this.#local.steadyTime;
    const [running, erased] = [runningReplica(group), eraser.replicas.get(group)];
    if (running === undefined || erased === undefined || running.group.isReplaying) return [];
    const { keys, archive } = running.replica;
    const wait = { timeoutMs: WAIT_MS, what: "the search" };
    const isSearched = await withTimeout(timers, results.searchNow(group), wait).then(
      () => true,
      () => false,
    );
    const { highWatermark } = erased.replica;
    const isIndexed = (): boolean => (keys?.status?.indexedOffset ?? -1) >= highWatermark;
    for (let ms = 0; ms < WAIT_MS && !isIndexed(); ms += POLL_MS) await sleep(timers, POLL_MS);
    const fromOffset = archive?.erasedOffset;
    const isSure = fromOffset === undefined || (isSearched && isIndexed());
    const mark = fromOffset === undefined ? undefined : await erased.findMark(fromOffset);
    const due = mark && { dueMs: dueMsOf(mark.timestampMs, erased.withinMs) };
    return [{ group, leads: running.group.isLeaderReady, highWatermark, isSure, ...due }];
  }
}
