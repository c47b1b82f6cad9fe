import { assert, type MemberId } from "@stratalog/base";
import type {
  ClassicJoined,
  ClassicRefusalCode,
  PlainAnswer,
  Ticket,
} from "../core/classic/classic-requests.ts";
import { bytesOf, type ClassicHarness, joinRequest } from "./classic-harness.ts";

/** Partitions that the members of a model group share. */
export const CLASSIC_PARTITIONS = 6;

/** A consumer that joins, syncs and reacts to refusals as Kafka's clients do. */
export class ClassicClient {
  readonly #harness: ClassicHarness;
  readonly #instanceId: string | undefined;
  readonly #version: { readonly canJoinTwice: boolean; readonly canSkipAssignment: boolean };
  #memberId = "" as MemberId;
  #generation = -1;
  #joining: Ticket | undefined;
  #syncing: Ticket | undefined;
  isUp = false;
  /** Partitions that it reads; undefined while it has no assignment. */
  owned: readonly number[] | undefined;

  constructor(harness: ClassicHarness, number: number) {
    this.#harness = harness;
    this.#instanceId = number === 0 ? "static" : undefined;
    this.#version = { canJoinTwice: number !== 1, canSkipAssignment: number !== 2 };
  }

  get generation(): number {
    return this.#generation;
  }

  start(): void {
    if (this.isUp) return;
    this.isUp = true;
    this.#rejoin("UNKNOWN_MEMBER");
  }

  /** The process ends. Its connection is closed, or hangs. */
  crash(connection: "closed" | "hangs"): void {
    const ticket = this.#joining ?? this.#syncing;
    this.#forget();
    if (connection === "closed" && ticket !== undefined) {
      this.#harness.act((group) => group.disconnect(ticket));
    }
  }

  leave(): void {
    if (!this.isUp) return;
    const identity = this.#identity;
    this.crash("closed");
    this.#harness.act((group) => group.leave([identity]));
  }

  /** Reads the answers that have arrived. */
  poll(): void {
    const lost = this.#joining ?? this.#syncing;
    if (lost !== undefined && this.#harness.lost.has(lost))
      return this.#rejoin("ILLEGAL_GENERATION");
    const joined = this.#harness.joins.get(this.#joining ?? -1);
    if (joined !== undefined) {
      if (!joined.ok && joined.memberId !== undefined) this.#memberId = joined.memberId;
      if (joined.ok) this.#sync(joined);
      else this.#rejoin(joined.code);
      return;
    }
    const synced = this.#harness.syncs.get(this.#syncing ?? -1);
    if (synced === undefined) return;
    if (!synced.ok) return this.#rejoin(synced.code);
    this.#syncing = undefined;
    const [generation, partitions] = synced.assignment.split("|");
    const isOwn = synced.assignment === "" || Number(generation) === this.#generation;
    assert(isOwn, `generation ${this.#generation} was assigned ${synced.assignment}`);
    this.owned = (partitions ?? "").split(",").filter(Boolean).map(Number);
  }

  heartbeat(): void {
    if (this.owned === undefined) return;
    this.#react(this.#harness.act((group) => group.heartbeat(this.#committer)));
  }

  /** Whether the coordinator lets it commit. */
  commit(): boolean {
    if (this.owned === undefined) return false;
    const answer = this.#harness.act((group) => group.commit(this.#committer));
    this.#react(answer);
    return answer.ok;
  }

  get #identity() {
    const instanceId = this.#instanceId;
    return { memberId: this.#memberId, ...(instanceId === undefined ? {} : { instanceId }) };
  }

  get #committer() {
    return { ...this.#identity, generation: this.#generation };
  }

  #react(answer: PlainAnswer): void {
    if (!answer.ok) this.#rejoin(answer.code);
  }

  #rejoin(code: ClassicRefusalCode): void {
    assert(code !== "FENCED_INSTANCE_ID", "nobody else has this one's static name");
    if (code === "UNKNOWN_MEMBER") this.#memberId = "" as MemberId;
    this.owned = undefined;
    this.#syncing = undefined;
    const timeouts = { sessionTimeoutMs: 10_000, rebalanceTimeoutMs: 20_000 };
    const request = joinRequest({ ...this.#identity, ...this.#version, ...timeouts });
    this.#joining = this.#harness.join(request);
  }

  #sync(joined: ClassicJoined): void {
    const { generation, memberId, leaderId, members, skipAssignment } = joined;
    this.#memberId = memberId;
    this.#generation = generation;
    this.#joining = undefined;
    const isAssigning = memberId === leaderId && !skipAssignment;
    const assignments = (isAssigning ? members : []).map((member, index) => {
      const all = Array.from({ length: CLASSIC_PARTITIONS }, (_, partition) => partition);
      const own = all.filter((partition) => partition % members.length === index);
      return { memberId: member.memberId, assignment: bytesOf(`${generation}|${own.join()}`) };
    });
    this.#syncing = this.#harness.sync({ ...this.#committer, assignments });
  }

  #forget(): void {
    this.isUp = false;
    this.owned = undefined;
    this.#joining = undefined;
    this.#syncing = undefined;
    this.#memberId = "" as MemberId;
  }
}
