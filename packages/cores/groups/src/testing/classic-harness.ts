import type { GroupId, MemberId, TopicId } from "@stratalog/base";
import type { Base64 } from "../core/classic/classic-generation.ts";
import { ClassicGroup } from "../core/classic/classic-group.ts";
import type { ClassicRecord } from "../core/classic/classic-records.ts";
import type {
  ClassicEffect,
  JoinAnswer,
  JoinClassic,
  SyncAnswer,
  SyncClassic,
  Ticket,
} from "../core/classic/classic-requests.ts";
import { emptyGroups, type GroupsState } from "../core/group.ts";
import { type GroupCommand, handleGroupCommand } from "../core/group-command.ts";
import { replayGroups } from "../core/replay.ts";
import { groupsFormat } from "../core/snapshot.ts";

export const CLASSIC_GROUP = "billing" as GroupId;

/** Text as the bytes of a client. */
export const bytesOf = (text: string): Base64 => text as Base64;

/** A JoinGroup of a consumer, with defaults for what a test does not care about. */
export function joinRequest(changes: Partial<JoinClassic> = {}): Omit<JoinClassic, "newMemberId"> {
  return {
    memberId: "" as MemberId,
    clientId: "test",
    clientAddress: "127.0.0.1",
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 60_000,
    protocolType: "consumer",
    protocols: [{ name: "range", metadata: bytesOf("orders") }],
    canJoinTwice: false,
    canSkipAssignment: true,
    ...changes,
  };
}

/**
 * A coordinator of one classic group whose log and clock the test drives. Answers that depend on a
 * record wait for `commit`.
 */
export class ClassicHarness {
  state: GroupsState = emptyGroups();
  nowMs = 0;
  group: ClassicGroup;
  readonly joins = new Map<Ticket, JoinAnswer>();
  readonly syncs = new Map<Ticket, SyncAnswer>();
  /** Tickets without an answer that the coordinator will never give. */
  readonly lost = new Set<Ticket>();
  readonly #initialDelayMs: number;
  readonly #sessions = new Map<MemberId, number>();
  readonly #open = new Set<Ticket>();
  #waitMs: number | undefined;
  #held: ClassicEffect[] = [];
  #ticket = 0;
  #memberNumber = 0;

  constructor(options: { readonly initialDelayMs?: number } = {}) {
    this.#initialDelayMs = options.initialDelayMs ?? 0;
    this.group = this.#load();
  }

  join(request: Omit<JoinClassic, "newMemberId">): Ticket {
    this.#memberNumber += 1;
    const newMemberId = `member-${this.#memberNumber}` as MemberId;
    const ticket = this.#newTicket();
    this.group.join({ ...request, newMemberId }, ticket);
    this.#carryOut();
    return ticket;
  }

  sync(request: SyncClassic): Ticket {
    const ticket = this.#newTicket();
    this.group.sync(request, ticket);
    this.#carryOut();
    return ticket;
  }

  /** Any event without a ticket. */
  act<T>(event: (group: ClassicGroup) => T): T {
    const answer = event(this.group);
    this.#carryOut();
    return answer;
  }

  /** The log takes everything up to here, and the answers behind it leave. */
  commit(): void {
    for (const effect of this.#held) this.#apply(effect);
    this.#held = [];
  }

  /** Lets time pass, and handles the deadlines in their order. */
  advance(durationMs: number): void {
    const endMs = this.nowMs + durationMs;
    for (;;) {
      const [memberId, sessionMs] = [...this.#sessions].toSorted(([, a], [, b]) => a - b)[0] ?? [];
      const nextMs = Math.min(sessionMs ?? Infinity, this.#waitMs ?? Infinity);
      if (nextMs > endMs) break;
      this.nowMs = nextMs;
      if (nextMs === this.#waitMs) {
        this.#waitMs = undefined;
        this.act((group) => group.waitIsOver());
      } else if (memberId !== undefined) {
        this.#sessions.delete(memberId);
        this.act((group) => group.expire(memberId));
      }
    }
    this.nowMs = endMs;
  }

  /** The next coordinator has what was committed. Parked requests end with their connections. */
  failOver(): void {
    const bytes = groupsFormat.encodeSnapshot(this.state);
    const loaded = groupsFormat.decodeSnapshot(bytes);
    if (!loaded.ok) throw new Error(loaded.reason);
    this.state = loaded.value;
    for (const ticket of this.#open) this.lost.add(ticket);
    this.#open.clear();
    this.#held = [];
    this.#sessions.clear();
    this.#waitMs = undefined;
    this.group = this.#load();
  }

  /** Handles a command like the leader. */
  run(command: GroupCommand): string | undefined {
    const orders = { topicId: "orders-id" as TopicId, partitionCount: 6 };
    const byName = (name: string) => (name === "orders" ? orders : undefined);
    const topics = { byName, namesWithPrefix: () => [], matches: () => false };
    const result = handleGroupCommand(this.state, command, { nowMs: this.nowMs, topics });
    if (!result.ok) return result.code;
    this.state = result.records.reduce(replayGroups, this.state);
    return undefined;
  }

  #load(): ClassicGroup {
    const stored = this.state.groups.get(CLASSIC_GROUP)?.classic;
    const sessionMs = { min: 6_000, max: 1_800_000 };
    const group = new ClassicGroup(CLASSIC_GROUP, {
      initialDelayMs: this.#initialDelayMs,
      sessionMs,
      stored,
    });
    for (const effect of group.takeEffects()) this.#apply(effect);
    return group;
  }

  #newTicket(): Ticket {
    this.#ticket += 1;
    this.#open.add(this.#ticket);
    return this.#ticket;
  }

  #carryOut(): void {
    for (const effect of this.group.takeEffects()) {
      const isTimer = effect.type === "session" || effect.type === "wait";
      if (isTimer || (this.#held.length === 0 && effect.type !== "store")) this.#apply(effect);
      else this.#held.push(effect);
    }
  }

  #apply(effect: ClassicEffect): void {
    switch (effect.type) {
      case "store":
        return this.#store(effect.record);
      case "joined":
        this.#answered(effect.ticket);
        this.joins.set(effect.ticket, effect.answer);
        return;
      case "synced":
        this.#answered(effect.ticket);
        this.syncs.set(effect.ticket, effect.answer);
        return;
      case "session":
        if (effect.timeoutMs === undefined) this.#sessions.delete(effect.memberId);
        else this.#sessions.set(effect.memberId, this.nowMs + effect.timeoutMs);
        return;
      case "wait":
        this.#waitMs = effect.timeoutMs === undefined ? undefined : this.nowMs + effect.timeoutMs;
    }
  }

  #answered(ticket: Ticket): void {
    if (!this.#open.delete(ticket)) throw new Error(`request ${ticket} is answered twice`);
  }

  #store(record: ClassicRecord): void {
    const { recordFromJson, recordToJson } = groupsFormat;
    const stored = recordFromJson(
      JSON.parse(JSON.stringify(recordToJson(record))),
    ) as ClassicRecord;
    const refusal = this.run({ type: "store-classic", record: stored });
    if (refusal !== undefined) throw new Error(`${record.type} was refused: ${refusal}`);
  }
}
