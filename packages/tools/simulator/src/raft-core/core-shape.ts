import { present, type Random } from "@stratalog/base";
import type { ConfState, RaftOptions } from "raft-ts";
import type { BagOptions } from "./message-bag.ts";

/** Kinds of random work for a group. */
export type WorkKind =
  | "propose"
  | "read"
  | "change"
  | "transfer"
  | "compact"
  | "forget-leader"
  | "campaign"
  | "report-unreachable";

/** Kinds of random faults; each lasts for a while. */
export type TroubleKind =
  | "crash"
  | "crash-leader"
  | "crash-all"
  | "pause"
  | "cut-path"
  | "cut-replica"
  | "storm"
  | "slow-disk";

/** Everything that the seed decides before a run starts. */
export interface CoreShape {
  readonly confState: ConfState;
  readonly raft: Omit<RaftOptions, "id" | "storage" | "random" | "applied" | "asyncStorageWrites">;
  readonly tickMs: number;
  /** Longest time between an input to a replica and the call of `ready()` that takes its output. */
  readonly readyDelayMs: number;
  /** Entries at the log's end that are in memory. */
  readonly residentCount: number;
  readonly network: BagOptions;
  readonly diskMs: { readonly least: number; readonly most: number };
  /** How long the phase with faults lasts. */
  readonly faultsMs: number;
  /** Mean time between two pieces of work. */
  readonly workMs: number;
  /** The kinds of work to draw from. A kind is listed once per unit of its weight. */
  readonly work: readonly WorkKind[];
  /** Mean time between two faults. */
  readonly troubleMs: number;
  /** Longest duration of one fault. */
  readonly outageMs: number;
  /** The kinds of faults to draw from, weighted like `work`. */
  readonly trouble: readonly TroubleKind[];
}

/** Largest number of machines in a group at a time. */
export const REPLICAS_MAX = 7;

/** Work besides proposals, with its weight relative to PROPOSE_WEIGHT. */
const WORK: readonly (readonly [WorkKind, number])[] = [
  ["read", 8],
  ["change", 6],
  ["transfer", 2],
  ["compact", 8],
  ["forget-leader", 1],
  ["campaign", 1],
  ["report-unreachable", 1],
];
const PROPOSE_WEIGHT = 40;
const TROUBLE: readonly (readonly [TroubleKind, number])[] = [
  ["crash", 3],
  ["crash-leader", 2],
  ["crash-all", 1],
  ["pause", 2],
  ["cut-path", 3],
  ["cut-replica", 2],
  ["storm", 1],
  ["slow-disk", 1],
];

/**
 * Draws the shape of a run. Each run omits some kinds of work and of faults: a mix of all would
 * hide the effects of one kind alone.
 */
export function drawShape(random: Random): CoreShape {
  const pick = <T>(...items: readonly T[]): T => present(items[random.below(items.length)], "item");
  const chance = (percent: number): boolean => random.below(100) < percent;
  const drawKinds = <T>(weights: readonly (readonly [T, number])[]): readonly T[] =>
    weights.flatMap(([kind, weight]) => (chance(60) ? Array<T>(weight).fill(kind) : []));
  const maxBytesPerMessage = pick(0, 60, 1000, 100_000);
  return {
    confState: drawConfiguration(random),
    raft: {
      electionTicks: pick(4, 6, 10),
      heartbeatTicks: pick(1, 1, 2),
      preVote: chance(75),
      checkQuorum: chance(75),
      coalesceAppends: chance(60),
      stepDownOnRemoval: chance(75),
      disableProposalForwarding: chance(75),
      maxInflightMessages: pick(1, 2, 5, 64),
      maxBytesPerMessage,
      maxInflightBytes: pick(maxBytesPerMessage + 100, 1_000_000),
      maxUncommittedBytes: pick(200, 1_000_000),
      maxCommittedBytesPerReady: pick(1, 60, 1000),
    },
    tickMs: 10,
    readyDelayMs: pick(0.1, 1, 3),
    residentCount: pick(0, 5, 20, 1_000_000),
    network: {
      latencyMs: pick([0.2, 2], [1, 8], [0.2, 25]),
      lateMs: pick(50, 200),
      latePercent: pick(0, 1, 5),
      lossPercent: pick(0, 0, 2, 10),
      duplicatePercent: pick(0, 2, 10),
    },
    diskMs: pick(
      { least: 0.05, most: 1 },
      { least: 0.1, most: 5 },
      { least: 0.1, most: 20 },
      { least: 1, most: 60 },
    ),
    faultsMs: 800 + random.below(1200),
    workMs: pick(2, 4, 8),
    work: [...Array<WorkKind>(PROPOSE_WEIGHT).fill("propose"), ...drawKinds(WORK)],
    troubleMs: pick(60, 150, 400),
    outageMs: pick(50, 200, 400),
    trouble: drawKinds(TROUBLE),
  };
}

/** Three to seven replicas, with up to two learners. */
function drawConfiguration(random: Random): ConfState {
  const count = [3, 3, 3, 3, 4, 5, 5, 6, 7][random.below(9)] ?? 3;
  const ids = Array.from({ length: count }, (_, position) => position + 1);
  const learnerCount = count > 3 && random.below(4) === 0 ? 1 + random.below(2) : 0;
  return {
    voters: ids.slice(0, count - learnerCount),
    learners: ids.slice(count - learnerCount),
    votersOutgoing: [],
    learnersNext: [],
    autoLeave: false,
  };
}
