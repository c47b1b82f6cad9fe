import {
  type BrokerId,
  CodedError,
  DeadlineHeap,
  type GroupId,
  type Logger,
  type MemberId,
  type Timer,
  type Timers,
} from "@stratalog/base";
import {
  type ClassicEffect,
  ClassicGroup,
  type JoinAnswer,
  type JoinClassic,
  refuseClassic,
  type SyncAnswer,
  type SyncClassic,
  type Ticket,
  type SessionRange,
} from "@stratalog/groups";
import { notCoordinator } from "./group-errors.ts";
import type { GroupsReplica, LeaderContext } from "./groups-machine.ts";
import { type MemberKey, memberKey, parseMemberKey } from "./member-key.ts";

/** Interval at which a new leader asks whether its state is complete. */
const READY_RETRY_MS = 25;

type Answer = JoinAnswer | SyncAnswer;

/** A group with classic members, or with clients that are about to join. */
interface LiveGroup {
  readonly core: ClassicGroup;
  /** JoinGroup and SyncGroup requests that wait for an answer, by the number that `core` knows. */
  readonly tickets: Map<Ticket, PromiseWithResolvers<Answer>>;
  /** Resolves when all records so far are committed; undefined when they are. */
  stored: Promise<void> | undefined;
  /**
   * Session timeouts that begin when `stored` resolves. Their members wait for an answer until
   * then, so a slow commit would use up the time that they have for their next request.
   */
  readonly heldSessions: Map<MemberKey, number>;
}

/**
 * The leader's classic groups of one partition of the groups' topic. Classic groups use Kafka's
 * JoinGroup and SyncGroup, and one of the members assigns the partitions. Each has a pure state
 * machine (`core`) whose effects this class carries out: it stores records, answers a request only
 * once the earlier records are committed, and keeps the deadlines.
 *
 * A group whose record could not be stored is dropped with its requests, and the next request
 * rebuilds it from the committed state.
 */
export class ClassicGroups {
  readonly #replica: GroupsReplica;
  readonly #timers: Timers;
  readonly #logger: Logger;
  readonly #initialDelayMs: number;
  readonly #sessionMs: SessionRange;
  readonly #groups = new Map<GroupId, LiveGroup>();
  readonly #sessions: DeadlineHeap<MemberKey>;
  /** When each group stops waiting for its members to join or sync. */
  readonly #waits: DeadlineHeap<GroupId>;
  /** Resolves when this leader has loaded its groups; undefined while the replica does not lead. */
  #ready: PromiseWithResolvers<void> | undefined;
  #isReady = false;
  #readyTimer: Timer | undefined;
  #lastTicket = 0;

  constructor(
    options: LeaderContext & {
      /** How long a group without members waits for more after the first one. */
      readonly initialDelayMs: number;
      readonly sessionMs: SessionRange;
    },
  ) {
    const { clock, timers } = options;
    this.#replica = options.replica;
    this.#timers = timers;
    this.#logger = options.logger;
    this.#initialDelayMs = options.initialDelayMs;
    this.#sessionMs = options.sessionMs;
    this.#sessions = new DeadlineHeap({ clock, timers, onDue: (key) => this.#expire(key) });
    this.#waits = new DeadlineHeap({
      clock,
      timers,
      onDue: (groupId) => this.#onEvent(groupId, (core) => core.waitIsOver()),
    });
  }

  /** This replica leads now. Groups are taken over once it has everything that was committed. */
  start(): void {
    this.#ready = Promise.withResolvers();
    this.#ready.promise.catch(() => {});
    this.#takeOver(this.#ready);
  }

  /** Another replica leads. Waiting requests are refused, so that their clients turn to it. */
  stop(leader: BrokerId | undefined): void {
    this.#readyTimer?.cancel();
    this.#ready?.reject(notCoordinator("*", leader));
    this.#ready = undefined;
    this.#isReady = false;
    for (const groupId of this.#groups.keys()) {
      this.#drop(groupId, notCoordinator(groupId, leader));
    }
    this.#sessions.clear();
    this.#waits.clear();
  }

  /** A group that is in memory. It includes members that are not stored yet. */
  find(groupId: GroupId): ClassicGroup | undefined {
    return this.#groups.get(groupId)?.core;
  }

  /** Names of the groups that are in memory. */
  names(): readonly GroupId[] {
    return [...this.#groups.keys()];
  }

  /** Milliseconds until a silent member is removed; 0 when unknown. */
  leftMs(groupId: GroupId, memberId: MemberId): number {
    return Math.ceil(this.#sessions.leftMs(memberKey(groupId, memberId)) ?? 0);
  }

  /**
   * Holds a JoinGroup until the group answers it. Rejects with NOT_COORDINATOR, and with ABORTED
   * when `signal` aborts.
   */
  async join(groupId: GroupId, request: JoinClassic, signal: AbortSignal): Promise<JoinAnswer> {
    await this.whenReady(groupId);
    const group = this.#replica.state.groups.get(groupId);
    // `members` are those of the other protocol, in which the coordinator assigns the partitions.
    if ((group?.members.size ?? 0) > 0) return refuseClassic("INCONSISTENT_GROUP_PROTOCOL");
    const answer = await this.#park(groupId, signal, (core, ticket) => core.join(request, ticket));
    // The answer's type follows from the request's.
    return answer as JoinAnswer;
  }

  /** Holds a SyncGroup until the group answers it. Rejects like `join`. */
  async sync(groupId: GroupId, request: SyncClassic, signal: AbortSignal): Promise<SyncAnswer> {
    await this.whenReady(groupId);
    const answer = await this.#park(groupId, signal, (core, ticket) => core.sync(request, ticket));
    // The answer's type follows from the request's.
    return answer as SyncAnswer;
  }

  /**
   * Runs `event` on a group, and resolves with its result once the group's records are committed.
   */
  async act<T>(groupId: GroupId, event: (core: ClassicGroup) => T): Promise<T> {
    await this.whenReady(groupId);
    const answer = this.#onEvent(groupId, event);
    const stored = this.#groups.get(groupId)?.stored;
    if (stored !== undefined) await stored;
    return answer;
  }

  /** Like `act` after `whenReady`, without a wait. Later records of the group follow the caller's. */
  actNow<T>(groupId: GroupId, event: (core: ClassicGroup) => T): T {
    return this.#onEvent(groupId, event);
  }

  /** Resolves once this leader has applied all that its predecessors committed. */
  async whenReady(groupId: GroupId): Promise<void> {
    if (this.#isReady) return;
    if (this.#ready === undefined) throw notCoordinator(groupId, undefined);
    await this.#ready.promise;
  }

  #takeOver(ready: PromiseWithResolvers<void>): void {
    this.#replica.read().then(
      (state) => {
        if (this.#ready !== ready) return;
        this.#isReady = true;
        for (const { groupId, classic } of state.groups.values()) {
          // An empty event loads the group and starts its members' deadlines.
          if (classic !== undefined && classic.members.size > 0) this.#onEvent(groupId, () => {});
        }
        ready.resolve();
      },
      () => {
        if (this.#ready !== ready) return;
        this.#readyTimer = this.#timers.after(READY_RETRY_MS, () => this.#takeOver(ready));
      },
    );
  }

  /** Passes a request to the group under a new ticket, and waits for the answer to that ticket. */
  async #park(
    groupId: GroupId,
    signal: AbortSignal,
    event: (core: ClassicGroup, ticket: Ticket) => void,
  ): Promise<Answer> {
    signal.throwIfAborted();
    this.#lastTicket += 1;
    const ticket = this.#lastTicket;
    const answer = Promise.withResolvers<Answer>();
    this.#getOrLoad(groupId).tickets.set(ticket, answer);
    this.#onEvent(groupId, (core) => event(core, ticket));
    const onAbort = (): void => {
      this.#groups.get(groupId)?.tickets.delete(ticket);
      answer.reject(new CodedError("ABORTED", "the client's connection was closed"));
      this.#onEvent(groupId, (core) => core.disconnect(ticket));
    };
    signal.addEventListener("abort", onAbort, { once: true });
    try {
      return await answer.promise;
    } finally {
      signal.removeEventListener("abort", onAbort);
    }
  }

  #expire(key: MemberKey): void {
    const { groupId, memberId } = parseMemberKey(key);
    this.#logger.info({ groupId, memberId, reason: "session-timeout" }, "a member timed out");
    this.#onEvent(groupId, (core) => core.expire(memberId));
  }

  #getOrLoad(groupId: GroupId): LiveGroup {
    const known = this.#groups.get(groupId);
    if (known !== undefined) return known;
    const stored = this.#replica.state.groups.get(groupId)?.classic;
    const core = new ClassicGroup(groupId, {
      initialDelayMs: this.#initialDelayMs,
      sessionMs: this.#sessionMs,
      stored,
    });
    const live: LiveGroup = {
      core,
      tickets: new Map(),
      stored: undefined,
      heldSessions: new Map(),
    };
    this.#groups.set(groupId, live);
    return live;
  }

  #onEvent<T>(groupId: GroupId, event: (core: ClassicGroup) => T): T {
    const live = this.#getOrLoad(groupId);
    const answer = event(live.core);
    for (const effect of live.core.takeEffects()) this.#carryOut(groupId, live, effect);
    this.#forgetIdle(groupId, live);
    return answer;
  }

  #carryOut(groupId: GroupId, live: LiveGroup, effect: ClassicEffect): void {
    switch (effect.type) {
      case "store":
        this.#store(groupId, live, effect);
        return;
      case "joined":
      case "synced":
        this.#answer(live, effect);
        return;
      case "session":
        this.#setSession(live, memberKey(groupId, effect.memberId), effect.timeoutMs);
        return;
      case "wait":
        schedule(this.#waits, groupId, effect.timeoutMs);
    }
  }

  #setSession(live: LiveGroup, key: MemberKey, timeoutMs: number | undefined): void {
    const isHeld = live.stored !== undefined && timeoutMs !== undefined;
    if (isHeld) live.heldSessions.set(key, timeoutMs);
    else live.heldSessions.delete(key);
    schedule(this.#sessions, key, isHeld ? undefined : timeoutMs);
  }

  #store(
    groupId: GroupId,
    live: LiveGroup,
    { record }: Extract<ClassicEffect, { readonly type: "store" }>,
  ): void {
    const submitted = this.#replica.submit({ type: "store-classic", record });
    const stored = allStored([live.stored ?? Promise.resolve(), submitted]);
    live.stored = stored;
    // Only the last record ends the wait: before that, the committed group is behind `live.core`.
    stored.then(
      () => {
        if (live.stored !== stored) return;
        live.stored = undefined;
        for (const [key, timeoutMs] of live.heldSessions) this.#setSession(live, key, timeoutMs);
        this.#forgetIdle(groupId, live);
      },
      (error: unknown) => {
        if (live.stored === stored && this.#groups.get(groupId) === live) {
          this.#onStoreFailed(groupId, CodedError.from(error));
        }
      },
    );
  }

  #onStoreFailed(groupId: GroupId, error: CodedError): void {
    this.#logger.debug({ groupId, error }, "a classic group could not be stored");
    if (error.code === "GROUP_NOT_EMPTY" || error.code === "THROTTLED") {
      // The record was refused for certain, so only this group is reloaded (by the empty event).
      this.#drop(groupId, error);
      this.#onEvent(groupId, () => {});
      return;
    }
    // The records may still be committed, so all groups are reloaded as after a change of leader.
    this.stop(undefined);
    if (this.#replica.isLeader) this.start();
  }

  #answer(
    live: LiveGroup,
    { ticket, answer }: Extract<ClassicEffect, { readonly type: "joined" | "synced" }>,
  ): void {
    const send = (): void => {
      live.tickets.get(ticket)?.resolve(answer);
      live.tickets.delete(ticket);
    };
    if (live.stored === undefined) send();
    else live.stored.then(send, () => {});
  }

  /** Forgets an idle group, which the committed state describes completely. */
  #forgetIdle(groupId: GroupId, live: LiveGroup): void {
    if (!live.core.isIdle || live.stored !== undefined || live.tickets.size > 0) return;
    if (this.#groups.get(groupId) === live) this.#groups.delete(groupId);
  }

  /** Forgets a group and refuses its requests. */
  #drop(groupId: GroupId, error: CodedError): void {
    const live = this.#groups.get(groupId);
    if (live === undefined) return;
    this.#groups.delete(groupId);
    this.#waits.delete(groupId);
    live.heldSessions.clear();
    for (const { memberId } of live.core.members) {
      this.#sessions.delete(memberKey(groupId, memberId));
    }
    // Members of the other protocol, in which the coordinator assigns, joined the group first.
    const isTaken = error.code === "GROUP_NOT_EMPTY";
    for (const answer of live.tickets.values()) {
      if (isTaken) answer.resolve(refuseClassic("INCONSISTENT_GROUP_PROTOCOL"));
      else answer.reject(error);
    }
  }
}

/** Waits for all records, and then rejects if one of them was refused. */
async function allStored(records: readonly Promise<unknown>[]): Promise<void> {
  for (const result of await Promise.allSettled(records)) {
    if (result.status === "rejected") throw result.reason;
  }
}

function schedule<K>(deadlines: DeadlineHeap<K>, key: K, delayMs: number | undefined): void {
  if (delayMs === undefined) deadlines.delete(key);
  else deadlines.set(key, delayMs);
}
