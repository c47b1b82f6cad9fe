import type { StatesBasis } from "@stratalog/base";
import type { Origin } from "../../core/origin.ts";

/** The offset up to which states include an input. */
export interface InputPosition {
  readonly topic: string;
  readonly topicId: string;
  readonly offset: number;
}

/** Where the states of a partition were at their last change. Their last record says it. */
export interface StatesPosition {
  /** The sum of the offsets. Undefined if a restore has ended in the middle of a transaction. */
  readonly offsetSum: number | undefined;
  /** Every input that the states have had. Release 0.11.0 has stored only the sum. */
  readonly inputs: readonly InputPosition[] | undefined;
}

/** The position of a partition without records. */
export const NO_STATES: StatesPosition = { offsetSum: 0, inputs: [] };

/** One input of the states as the cluster has it now. */
export interface InputFacts {
  readonly topic: string;
  readonly origin: Origin;
  /** The topic's id, and those that it had before it was restored. */
  readonly topicIds: readonly string[];
  /** The offset of its first record, and the one behind its last. */
  readonly first: number;
  readonly end: number;
  /** Where the consumer would go on. */
  readonly next: number;
  /** Whether the group has stored `next` as a number. */
  readonly isCommitted: boolean;
  readonly basis: StatesBasis | undefined;
}

/** All that decides whether the states of a partition can go on. */
export interface StatesFacts {
  /** The origin of the topic of the states. */
  readonly origin: Origin;
  readonly position: StatesPosition;
  /** Whether the consumer has said where a new input begins: at its first record, or elsewhere. */
  readonly from: "earliest" | "elsewhere" | undefined;
  readonly inputs: readonly InputFacts[];
  /** What the group has committed for these states in topics that it does not read now. */
  readonly leftOut: readonly { readonly topic: string; readonly basis: StatesBasis }[];
}

/**
 * Why an input cannot go on where the group is.
 * - behind: records would count twice.
 * - ahead: records would be missing, and no operator has skipped them.
 * - shortened: a restore has lost records that the states include.
 * - replaced: the input is another topic of the same name.
 */
export type Mismatch = "behind" | "ahead" | "shortened" | "replaced";

/** An input that can go on only at `offset`. The states include it up to `included`. */
export interface InputMove {
  readonly kind: "move";
  readonly input: InputFacts;
  readonly why: Mismatch;
  readonly included: number;
  readonly offset: number;
}

/**
 * - new: the states include none of the input.
 * - late: the same, but it would begin behind offset 0, and `from` has not said so.
 * - unknown: nothing tells how much of it they include.
 */
export type InputVerdict =
  { readonly kind: "goes-on" | "new" | "late" | "unknown"; readonly input: InputFacts } | InputMove;

/** What holds for each input, and where the states are in those that are left out. */
export interface StatesVerdict {
  readonly inputs: readonly InputVerdict[];
  readonly leftOut: readonly InputPosition[];
}

/** The offsets of an input between which no record has changed the states. */
interface Reach {
  readonly from: number;
  readonly to: number;
  /** Whether the group's offset belongs to these very states. If it is ahead, a reset has moved it. */
  readonly isVouched: boolean;
}

/**
 * Compares the position of a partition's states with the group's offsets. The states store their
 * position only when they change. The basis of an offset tells how far they have come since.
 */
export function judgeStates(facts: StatesFacts): StatesVerdict {
  const inputs = facts.inputs.map((input): InputVerdict => {
    const reach = reachIn(input, facts);
    if (reach === "unknown") return { kind: reach, input };
    if (reach === "new") return { kind: mayBegin(input, facts) ? reach : "late", input };
    if (reach !== "replaced") return compare(input, reach);
    if (isSetTo(input, input.first)) return { kind: "goes-on", input };
    return { kind: "move", input, why: reach, included: input.first, offset: input.first };
  });
  const leftOut = new Map(facts.position.inputs?.map((each) => [each.topic, each]));
  for (const { topic, basis } of facts.leftOut) {
    if (!vouches(basis, leftOut.get(topic), facts)) continue;
    leftOut.set(topic, { topic, topicId: topicIdOf(basis.input), offset: basis.offset });
  }
  for (const { topic } of facts.inputs) leftOut.delete(topic);
  return { inputs, leftOut: [...leftOut.values()] };
}

export function sumOf(offsets: readonly { readonly offset: number }[]): number {
  return offsets.reduce((sum, { offset }) => sum + offset, 0);
}

export function topicIdOf(origin: Origin): string {
  return origin.slice(origin.indexOf("/") + 1);
}

function reachIn(input: InputFacts, facts: StatesFacts): Reach | "new" | "unknown" | "replaced" {
  const { position, inputs } = facts;
  const { basis } = input;
  const named = position.inputs?.find(({ topic }) => topic === input.topic);
  const stored = named !== undefined && input.topicIds.includes(named.topicId) ? named : undefined;
  if (basis !== undefined && vouches(basis, stored, facts)) {
    const changed = position === NO_STATES ? 0 : (stored?.offset ?? basis.offset);
    return { from: Math.min(changed, basis.offset), to: basis.offset, isVouched: true };
  }
  const at = (offset: number): Reach => ({ from: offset, to: offset, isVouched: false });
  if (named !== undefined) return stored === undefined ? "replaced" : at(stored.offset);
  if (position.inputs !== undefined) return basis === undefined ? "new" : at(0);
  // Only the sum is known. An input without a basis is new if the others account for all of it.
  const { offsetSum } = position;
  const bases = basesOf(facts);
  const isAccounted = sumOf(bases) >= (offsetSum ?? 0);
  if (basis === undefined && isAccounted && bases.some((each) => vouches(each, undefined, facts))) {
    return "new";
  }
  if (offsetSum === undefined) return "unknown";
  if (inputs.length + facts.leftOut.length === 1) return at(offsetSum);
  const nextSum = inputs.reduce((sum, { next }) => sum + next, 0);
  const leftOutSum = sumOf(facts.leftOut.map((each) => each.basis));
  return nextSum + leftOutSum === offsetSum ? at(input.next) : "unknown";
}

/** Whether the states are the very ones with which an offset was committed. */
function vouches(
  basis: StatesBasis,
  stored: InputPosition | undefined,
  facts: StatesFacts,
): boolean {
  const { offsetSum, inputs } = facts.position;
  if (offsetSum !== undefined && basis.changedAt === offsetSum) return true;
  // A topic of the same origin has lost nothing, but older offsets may have been put back.
  const isIntact = basis.states === facts.origin;
  if (inputs !== undefined) return isIntact && basis.offset >= (stored?.offset ?? 0);
  const committedSum = sumOf(basesOf(facts));
  return committedSum === offsetSum || (isIntact && committedSum > (offsetSum ?? -1));
}

function basesOf({ inputs, leftOut }: StatesFacts): readonly StatesBasis[] {
  return [...inputs, ...leftOut].flatMap(({ basis }) => basis ?? []);
}

function mayBegin({ first, next }: InputFacts, { from }: StatesFacts): boolean {
  return next === 0 || from === "elsewhere" || (from === "earliest" && next <= first);
}

function compare(input: InputFacts, { from, to, isVouched }: Reach): InputVerdict {
  const { basis, first, next } = input;
  const end = basis?.restoredEnd ?? (basis?.input === input.origin ? Infinity : input.end);
  const offset = Math.max(first, Math.min(to, end));
  const isShortened = end < from;
  const fits = isVouched ? next >= from : next === from;
  // Lost records may be sent again or not, so an operator must choose where the states go on.
  const goesOn = isSetTo(input, offset) || (isShortened ? isSetTo(input, from) : fits);
  if (goesOn) return { kind: "goes-on", input };
  const why = isShortened ? "shortened" : next < from ? "behind" : "ahead";
  return { kind: "move", input, why, included: isShortened ? from : to, offset };
}

/** Whether the group is at an offset by choice, and not by a restore or by retention. */
function isSetTo({ next, basis, isCommitted }: InputFacts, offset: number): boolean {
  return next === offset && (basis === undefined ? isCommitted : basis.isReset === true);
}
