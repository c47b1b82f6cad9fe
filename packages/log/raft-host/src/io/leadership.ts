import { assert, type Clock, type GroupNumber } from "@stratalog/base";
import type { ProposeResult, RaftNode } from "raft-ts";
import { RecentCommits } from "../core/recent-commits.ts";
import type { Frame, FrameCodec } from "../ports/frame.ts";
import type { LogView } from "../ports/log-storage.ts";
import type { Proposal, ProposalResult } from "../ports/raft-group.ts";
import type { DiskBudget } from "./disk-budget.ts";

export interface LeadershipOptions {
  readonly group: GroupNumber;
  readonly node: RaftNode;
  readonly view: LogView;
  readonly codec: FrameCodec;
  readonly budgets: ProposalBudgets;
  readonly diskBudget: DiskBudget;
  readonly clock: Clock;
  readonly electionMs: number;
}

/**
 * The period in which a leader may assign offsets. It begins once the new leader's first entries
 * are handed to the storage, since only then is the end offset of the log known. It ends when the
 * core's role or term changes.
 */
export class Leadership {
  readonly #options: LeadershipOptions;
  /** 0 while this replica does not lead. */
  #term = 0;
  #nextOffset = 0;
  #commits: RecentCommits | undefined;

  constructor(options: LeadershipOptions) {
    this.#options = options;
  }

  /** The term of this leadership; 0 when it has ended. */
  get term(): number {
    return this.#term;
  }

  /** Whether the Raft core still leads in this term. */
  get isHeld(): boolean {
    const { node } = this.#options;
    return this.#term !== 0 && node.term === this.#term && node.role === "leader";
  }

  /** Offset that the next proposal takes. Valid while the leadership is held. */
  get nextOffset(): number {
    return this.#nextOffset;
  }

  begin(term: number): void {
    this.end();
    this.#term = term;
    const { view, node, electionMs } = this.#options;
    assert(view.lastIndex === node.lastIndex, "a new leader does not know the end of its log");
    assert(view.term(view.lastIndex) === term, "a new leader's log lacks its first entry");
    this.#nextOffset = view.nextOffset;
    this.#commits = new RecentCommits(node.commitIndex, electionMs);
  }

  /** Notes the commit index, and returns what it was an election timeout ago on this leader. */
  sampleCommit(): number {
    const { node, clock } = this.#options;
    return this.#commits?.note(node.commitIndex, clock.monotonicMs()) ?? node.commitIndex;
  }

  end(): void {
    this.#term = 0;
    this.#commits = undefined;
    const { budgets, group } = this.#options;
    budgets.data.close(group);
    budgets.command.close(group);
  }

  /** Appends an entry on this leader at `nextOffset`. */
  propose({ kind, payload, span }: Proposal): ProposalResult {
    if (!this.isHeld) return { ok: false, reason: "not-leader" };
    const { codec, budgets, diskBudget, node, group } = this.#options;
    // `span` is the number of offsets that the entry takes: none for a command.
    assert((kind === "command") === (span === 0), () => `${kind} of span ${span}`);
    const [term, index, baseOffset] = [this.#term, node.lastIndex + 1, this.#nextOffset];
    const frame = codec.create({ kind, term, index, baseOffset, span, payload });
    const budget = kind === "command" ? budgets.command : budgets.data;
    if (!budget.hasRoom(group, frame.byteLength)) return { ok: false, reason: "overloaded" };
    if (kind === "data" && !diskBudget.takesProposed(group))
      return { ok: false, reason: "overloaded" };
    const result = node.propose(frame);
    if (!result.accepted) return { ok: false, reason: refusalReason(result.reason) };
    assert(result.index === index && result.term === term, "a proposal took another position");
    budget.open(group, frame.byteLength);
    if (kind === "data") diskBudget.count(frame.byteLength);
    this.#nextOffset += span;
    return { ok: true, index, term, baseOffset };
  }

  /** A frame was applied: its bytes are free in the budget again. */
  settle({ kind, term, byteLength }: Frame): void {
    if (term !== this.#term) return;
    const { budgets, group } = this.#options;
    if (kind === "data" || kind === "gap") budgets.data.settle(group, byteLength);
    else if (kind === "command") budgets.command.settle(group, byteLength);
  }
}

/**
 * Records and commands have a budget each. Producers fill theirs whenever they are faster than the
 * disks, and would otherwise starve the commands of their partition and of every other group.
 */
export type ProposalBudgets = Readonly<Record<"data" | "command", ProposalBudget>>;

interface BudgetLimits {
  readonly uncommittedBytesMax: number;
  readonly hostUncommittedBytesMax: number;
}

/** The budgets of one host. */
export function proposalBudgets(limits: BudgetLimits): ProposalBudgets {
  return { data: new ProposalBudget(limits), command: new ProposalBudget(limits) };
}

/**
 * Bytes that this host's leaders have proposed and not yet applied. Each group has a limit, and
 * one over all groups keeps thousands of them together from filling the memory.
 */
class ProposalBudget {
  readonly #groupBytesMax: number;
  readonly #bytesMax: number;
  /** Per group, the bytes that are open: proposed and not yet applied. */
  readonly #openBytes = new Map<GroupNumber, number>();
  #totalBytes = 0;

  constructor(limits: BudgetLimits) {
    this.#groupBytesMax = limits.uncommittedBytesMax;
    this.#bytesMax = limits.hostUncommittedBytesMax;
  }

  /** Proposed and not yet applied. */
  get totalBytes(): number {
    return this.#totalBytes;
  }

  /** Whether a frame may be proposed. A limit of which nothing is used lets any size pass. */
  hasRoom(group: GroupNumber, bytes: number): boolean {
    if (this.#totalBytes === 0) return true;
    if (this.#totalBytes + bytes > this.#bytesMax) return false;
    const open = this.#openBytes.get(group);
    // Once half of the host's budget is used, each group's limit shrinks with what is left, so that
    // groups without a majority leave room for the others.
    const scale = Math.min(1, 2 * (1 - this.#totalBytes / this.#bytesMax));
    return open === undefined || open + bytes <= this.#groupBytesMax * scale;
  }

  /** Counts a proposed frame. */
  open(group: GroupNumber, bytes: number): void {
    this.#openBytes.set(group, (this.#openBytes.get(group) ?? 0) + bytes);
    this.#totalBytes += bytes;
  }

  /** Frees the bytes of an applied frame, at most what the group has open. */
  settle(group: GroupNumber, bytes: number): void {
    const open = this.#openBytes.get(group) ?? 0;
    const settled = Math.min(open, bytes);
    if (open - settled === 0) this.#openBytes.delete(group);
    else this.#openBytes.set(group, open - settled);
    this.#totalBytes -= settled;
  }

  /** The group lost its leadership: its open proposals no longer count. */
  close(group: GroupNumber): void {
    this.settle(group, Number.POSITIVE_INFINITY);
  }
}

/** Translates the core's refusal of a proposal. */
export function refusalReason(
  reason: Extract<ProposeResult, { readonly accepted: false }>["reason"],
): Extract<ProposalResult, { readonly ok: false }>["reason"] {
  switch (reason) {
    case "too-many-bytes":
      return "overloaded";
    case "transferring":
      return "transferring";
    case "no-leader":
    case "not-leader":
    case "removed":
      return "not-leader";
  }
}
