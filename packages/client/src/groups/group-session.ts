import { CodedError, randomUuid, type Timer } from "@stratalog/base";
import {
  fromWireError,
  type GroupAssign,
  type GroupSessionRequest,
  type GroupSessionResponse,
  type Input,
  type PartitionOffset,
} from "@stratalog/protocol";
import { backoffMs, RETRY_BACKOFF } from "../connection/core/backoff.ts";
import { isEndOfStream } from "../connection/core/end-of-stream.ts";
import { groupByTopic, type TopicPartition, ungroup } from "../core/topic-partition.ts";
import type { OutgoingStream } from "../ports/transport.ts";
import type { Cluster } from "../connection/cluster.ts";
import { findCoordinator } from "../connection/group-calls.ts";
import { Scope } from "../runtime/scope.ts";
import type { ConsumerSettings } from "./consumer-options.ts";

/** The partitions that the coordinator assigns to the member. */
export interface Assignment {
  /** Numbers the assignments of this member. Its report names the last one that it carried out. */
  readonly revision: number;
  readonly partitions: readonly TopicPartition[];
}

/** Receives the events of a session. */
export interface GroupSessionListener {
  onAssign(assignment: Assignment): void;
  /** The group has removed the member, and other members may own its partitions. It joins again. */
  onLost(error: CodedError): void;
  /** The group refuses this member; the session has ended. */
  onFatal(error: CodedError): void;
}

/** After this time without an answer the member looks up its coordinator again. */
const SILENT_MS = 6_000;
/** The same before the welcome, which the coordinator may first have to store. Pings follow it. */
const JOIN_MS_MAX = 20_000;
const PING_MS_MAX = 2_000;
/** Longer than any pause between two answers of a healthy coordinator. */
const QUIET_MS = 3_000;
/**
 * A timer that is this late means that the event loop was blocked, so that answers may be unread.
 */
const BLOCKED_MS = 1_000;
const GONE = "the group's coordinator has moved or does not respond";
const COMMITS_MAX = 64;
/** Largest value of the wire field: 49 days. */
const BUSY_MS_MAX = 0xffff_ffff;

/**
 * A member's session with its group's current coordinator. Sends heartbeats by a timer, so that a
 * slow loop does not lose the membership. A broken stream does not end the membership: the member
 * rejoins with its epoch and its partitions, unless its session timed out meanwhile.
 */
export class GroupSession {
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #groupId: string;
  #settings: ConsumerSettings;
  readonly #listener: GroupSessionListener;
  readonly #busyMs: () => number;
  readonly memberId: string;
  /** The member epoch that the coordinator gave; 0 while the member is not in the group. */
  #epoch = 0;
  /** The revision of the last assignment that the member applied. */
  #revision = 0;
  #owned: readonly TopicPartition[] = [];
  #stream: OutgoingStream<Input<GroupSessionRequest>> | undefined;
  #isJoined = false;
  /** Why the member is not joined; undefined before the first failure, and after a welcome. */
  error: CodedError | undefined;
  /** Whether the member has something to report that the join on the current stream lacked. */
  #owesReport = false;
  /**
   * Whether the coordinator may have the member in the group: a join was sent, and neither a leave
   * nor a removal is confirmed.
   */
  #mayBeMember = false;
  /** Whether the reports say that the member wants no partitions any more. */
  #isClosing = false;
  #isLeaving = false;
  /** Whether a leave was sent on the current stream. */
  #hasSentLeave = false;
  /** Whether a new stream would be direct instead of relayed, or would name another assignor. */
  #needsNewStream = false;
  /** Aborts the wait before the next stream. */
  #skipWait = new AbortController();
  #lastAnswerMs = 0;
  /** Callbacks of `caughtUp`, which waits for the next answer. */
  #answerWaiters: (() => void)[] = [];
  #pingTimer: Timer | undefined;
  #timeoutTimer: Timer | undefined;
  #pingSequence = 0;
  #correlation = 0;
  readonly #commits = new Map<number, PromiseWithResolvers<void>>();
  readonly #running: Promise<void>;

  constructor(
    cluster: Cluster,
    options: {
      readonly groupId: string;
      readonly settings: ConsumerSettings;
      readonly scope: Scope;
      /** Milliseconds since the oldest current record was delivered; 0 without one. */
      readonly busyMs: () => number;
      readonly listener: GroupSessionListener;
    },
  ) {
    this.#cluster = cluster;
    this.#groupId = options.groupId;
    this.#settings = options.settings;
    this.#listener = options.listener;
    this.#busyMs = options.busyMs;
    this.#scope = new Scope("group session", cluster.environment.timers, options.scope);
    this.memberId = randomUuid(cluster.environment.random);
    this.#scope.onClose(() => this.#cancelTimersAndStream());
    this.#running = this.#run();
  }

  get epoch(): number {
    return this.#epoch;
  }

  /** Whether the member is in the group and has a stream. */
  get isJoined(): boolean {
    return this.#isJoined;
  }

  /**
   * Resolves when the coordinator has answered recently, the member was removed, or a timeout
   * passed. After a blocked event loop the member's view of the group may be outdated.
   */
  async caughtUp(): Promise<void> {
    if (this.#epoch === 0 || this.#nowMs() - this.#lastAnswerMs < QUIET_MS) return;
    const answered = Promise.withResolvers<void>();
    this.#answerWaiters.push(() => answered.resolve());
    await this.#scope.waitFor(answered.promise, SILENT_MS);
  }

  /**
   * Reports the partitions that the member owns after it has applied an assignment. The report
   * waits for the welcome, because a coordinator may end a member that sends anything before it.
   */
  acknowledge(revision: number, owned: readonly TopicPartition[]): void {
    this.#revision = revision;
    this.#owned = owned;
    this.#owesReport = !this.#isJoined;
    if (!this.#isJoined) return;
    const state = { memberEpoch: this.#epoch, revision, owned: groupByTopic(owned) };
    this.#write({ state: { ...state, closing: this.#isClosing } });
  }

  /** Votes for another assignor. Only a join can, so the member reconnects with its partitions. */
  useAssignor(assignor: string): void {
    this.#settings = { ...this.#settings, assignor };
    this.#needsNewStream = this.#stream !== undefined;
    this.#renewStream();
  }

  /** Asks the coordinator to revoke all partitions. One of 0.11.0 ignores that. */
  announceClosing(): void {
    this.#isClosing = true;
    this.acknowledge(this.#revision, this.#owned);
  }

  /**
   * Commits through the session. Rejects with the coordinator's error, or when the stream breaks.
   */
  async commit(offsets: readonly Input<PartitionOffset>[]): Promise<void> {
    if (!this.#isJoined) {
      throw new CodedError("COORDINATOR_NOT_AVAILABLE", "the member is not in its group right now");
    }
    if (this.#commits.size >= COMMITS_MAX) {
      throw new CodedError("THROTTLED", `${COMMITS_MAX} commits are already pending: await them`);
    }
    const correlation = ++this.#correlation;
    const done = Promise.withResolvers<void>();
    this.#commits.set(correlation, done);
    this.#write({ commit: { correlation, memberEpoch: this.#epoch, offsets } });
    await done.promise;
  }

  /**
   * Leaves the group within `timeoutMs`, then ends the session. A member without a stream
   * reconnects to leave, because the group would otherwise keep its partitions until the session
   * times out.
   */
  async leave(timeoutMs: number): Promise<void> {
    this.#isLeaving = true;
    if (this.#isJoined) this.#sendLeave();
    this.#skipWait.abort();
    if (this.#mayBeMember) await this.#scope.waitFor(this.#running, timeoutMs);
    this.#scope.close();
    await this.#running;
  }

  #wakeAnswerWaiters(): void {
    for (const resolve of this.#answerWaiters.splice(0)) resolve();
  }

  #sendLeave(): void {
    this.#write({ leave: {} });
    this.#hasSentLeave = true;
    this.#stream?.end();
  }

  /** Opens one stream after another, with a backoff between them, until the session is over. */
  async #run(): Promise<void> {
    const { random } = this.#cluster.environment;
    for (let attempt = 1; !this.#isOver(); attempt++) {
      try {
        const answerBefore = this.#lastAnswerMs;
        await this.#runStream();
        if (this.#lastAnswerMs > answerBefore) attempt = 0;
      } catch (thrown) {
        const error = CodedError.from(thrown);
        if (this.#isOver()) return;
        // CLOSED is not fatal: this class cancels its own stream in order to reconnect.
        if (error.code === "CLOSED")
          this.error ??= new CodedError("COORDINATOR_NOT_AVAILABLE", GONE);
        else this.error = error;
        if (!error.retriable && error.code !== "CLOSED") {
          if (!this.#isLeaving) this.#listener.onFatal(error);
          return;
        }
        this.#cluster.environment.logger.debug({ error: error.message }, "group session");
      }
      this.#watchSessionTimeout();
      const skip = this.#isLeaving ? undefined : this.#skipWait.signal;
      await this.#scope
        .sleep(backoffMs(RETRY_BACKOFF, Math.max(attempt, 1), random), skip)
        .catch(() => {
          // The scope was closed, which ends the loop, or `leave` skips the wait.
        });
    }
  }

  #isOver(): boolean {
    return this.#scope.isClosed || (this.#isLeaving && !this.#mayBeMember);
  }

  /** The coordinator confirms a leave by closing the stream normally. */
  #confirmsLeave(error: CodedError): boolean {
    return this.#isLeaving && this.#hasSentLeave && isEndOfStream(error);
  }

  /** Runs one stream. Rejects with the error that ended it. */
  async #runStream(): Promise<void> {
    const note = (error: CodedError): void => void (this.error = error);
    const found = await findCoordinator(this.#cluster, this.#groupId, this.#scope.signal, note);
    const { brokerId, connection } = found;
    this.#scope.check();
    // The session of a leaving member may have timed out during the search.
    if (this.#isOver()) return;
    const ended = Promise.withResolvers<void>();
    const stream = connection.open("GroupService", "groupSession", {
      onBetterRoute: () => (this.#needsNewStream = true),
      onMessage: (message) => {
        if (message.welcome !== undefined) this.#cluster.trust(brokerId);
        this.#onMessage(message);
      },
      onEnd: (error) => {
        if (this.#confirmsLeave(error)) this.#mayBeMember = false;
        else if (error.retriable) this.#cluster.suspect(brokerId, error);
        ended.reject(error);
      },
    });
    this.#stream = stream;
    this.#hasSentLeave = false;
    this.#join();
    this.#pingTimer = this.#cluster.environment.timers.after(JOIN_MS_MAX, () => stream.cancel());
    try {
      await ended.promise;
    } finally {
      this.#onStreamEnd(stream);
    }
  }

  #join(): void {
    const { topics, topicPrefixes, instanceId, assignor } = this.#settings;
    const { sessionTimeoutMs, rebalanceTimeoutMs, maxPollIntervalMs } = this.#settings;
    this.#mayBeMember = true;
    this.#owesReport = this.#isClosing;
    this.#write({
      join: {
        groupId: this.#groupId,
        memberId: this.memberId,
        memberEpoch: this.#epoch,
        revision: this.#revision,
        owned: this.#epoch === 0 ? [] : groupByTopic(this.#owned),
        topics,
        topicPrefixes,
        instanceId,
        sessionTimeoutMs,
        rebalanceTimeoutMs,
        maxPollIntervalMs,
        newTopicsFromFirst: this.#settings.from === undefined,
        assignor,
        clientId: this.#cluster.options.clientId,
      },
    });
  }

  #onMessage(message: GroupSessionResponse): void {
    this.#lastAnswerMs = this.#nowMs();
    const { welcome, assign, committed, fenced, moved } = message;
    if (welcome !== undefined) {
      this.#epoch = welcome.memberEpoch;
      this.#isJoined = true;
      this.error = undefined;
      this.#schedulePing(Math.min(PING_MS_MAX, Math.max(100, welcome.pingIntervalMs)));
      if (this.#isLeaving) this.#sendLeave();
      else if (this.#owesReport) this.acknowledge(this.#revision, this.#owned);
    }
    if (assign !== undefined && !this.#isLeaving) this.#onAssign(assign);
    if (committed !== undefined) {
      const pending = this.#commits.get(committed.correlation);
      this.#commits.delete(committed.correlation);
      if (committed.error === null) pending?.resolve();
      else pending?.reject(fromWireError(committed.error));
    }
    if (fenced?.error !== undefined && fenced.error !== null) {
      this.#onFenced(fromWireError(fenced.error));
    }
    if (moved === undefined) this.#renewStream();
    else this.#stream?.cancel();
    this.#wakeAnswerWaiters();
  }

  #renewStream(): void {
    // A commit that is cut off could arrive late, and undo a newer one.
    const mayMove = this.#isJoined && !this.#isLeaving && this.#commits.size === 0;
    if (this.#needsNewStream && mayMove) this.#stream?.cancel();
  }

  #onAssign(assign: GroupAssign): void {
    this.#epoch = assign.memberEpoch;
    const partitions = ungroup(assign.assigned);
    this.#listener.onAssign({ revision: assign.revision, partitions });
  }

  /** Handles the coordinator's refusal of the member: joins again if possible, else ends. */
  #onFenced(error: CodedError): void {
    this.error = error;
    const canRejoin = error.code === "FENCED_MEMBER_EPOCH" || error.code === "UNKNOWN_MEMBER";
    if (canRejoin || error.retriable) {
      if (canRejoin) this.#lose(error);
      this.#stream?.cancel();
      return;
    }
    this.#scope.close();
    // While leaving, the error is expected if a new consumer has already joined with the same
    // static name.
    if (!this.#isLeaving) this.#listener.onFatal(error);
  }

  #lose(error: CodedError): void {
    this.#epoch = 0;
    this.#revision = 0;
    this.#owned = [];
    this.#mayBeMember = false;
    // A leaving member reports no loss: its consumer may already own partitions as a new member.
    if (!this.#isLeaving) this.#listener.onLost(error);
    this.#wakeAnswerWaiters();
  }

  /**
   * Treats the member as removed when no coordinator has answered for the session timeout. That
   * needs a timer, because finding a coordinator and waiting for its welcome can take longer.
   */
  #watchSessionTimeout(): void {
    this.#timeoutTimer?.cancel();
    if (this.#epoch === 0 || this.#isJoined) return;
    const { sessionTimeoutMs } = this.#settings;
    const leftMs = Math.ceil(this.#lastAnswerMs + sessionTimeoutMs - this.#nowMs());
    if (leftMs > 0) {
      const { timers } = this.#cluster.environment;
      this.#timeoutTimer = timers.after(leftMs, () => this.#watchSessionTimeout());
      return;
    }
    const why = `group ${this.#groupId} has had no reachable coordinator for ${sessionTimeoutMs} ms`;
    this.#lose(new CodedError("COORDINATOR_NOT_AVAILABLE", why));
    // A join that is still unanswered claims the partitions that the member has just lost.
    this.#stream?.cancel();
  }

  #schedulePing(intervalMs: number): void {
    this.#pingTimer?.cancel();
    const dueMs = this.#nowMs() + intervalMs;
    this.#pingTimer = this.#cluster.environment.timers.after(intervalMs, () => {
      const nowMs = this.#nowMs();
      // The coordinator is silent, and a blocked event loop does not explain it: reconnect.
      if (nowMs - dueMs < BLOCKED_MS && nowMs - this.#lastAnswerMs > SILENT_MS) {
        this.#stream?.cancel();
        return;
      }
      const busyMs = Math.min(BUSY_MS_MAX, Math.round(this.#busyMs()));
      this.#write({ ping: { sequence: ++this.#pingSequence, busyMs } });
      this.#schedulePing(intervalMs);
    });
  }

  #onStreamEnd(stream: OutgoingStream<Input<GroupSessionRequest>>): void {
    if (this.#stream === stream) this.#stream = undefined;
    this.#isJoined = this.#needsNewStream = false;
    this.#pingTimer?.cancel();
    const error = new CodedError("COORDINATOR_NOT_AVAILABLE", "the group session broke");
    for (const done of this.#commits.values()) done.reject(error);
    this.#commits.clear();
  }

  #cancelTimersAndStream(): void {
    this.#timeoutTimer?.cancel();
    this.#pingTimer?.cancel();
    this.#stream?.cancel();
  }

  /**
   * Writes nothing after a leave: the coordinator would treat a further message as an error, and
   * the member would have to reconnect to leave again.
   */
  #write(message: Input<GroupSessionRequest>): void {
    if (!this.#hasSentLeave) this.#stream?.write(message);
  }

  #nowMs(): number {
    return this.#cluster.environment.clock.monotonicMs();
  }
}
