import type { AdminCallOptions } from "./admin-types.ts";

/** Options of `describeScrub` and `startScrub`. */
export interface ScrubOptions extends AdminCallOptions {
  /** The ids of the brokers to ask. By default, all brokers are asked. */
  readonly brokers?: readonly number[];
}

/** How far the brokers have verified their files, and what they have repaired. */
export interface ScrubDescription {
  /** The brokers that responded, sorted by id. */
  readonly brokers: readonly BrokerScrub[];
  /** The brokers that did not respond, with the reason. */
  readonly silentBrokers: readonly { readonly brokerId: number; readonly reason: string }[];
}

/** The scrub of one broker. */
export interface BrokerScrub {
  /** The id of the broker. */
  readonly brokerId: number;
  /** True if passes start automatically. */
  readonly isEnabled: boolean;
  /** The pass that is running, or undefined between passes. */
  readonly runningPass: ScrubPass | undefined;
  /** The last complete pass, or undefined before the first one has ended. */
  readonly lastPass: ScrubPass | undefined;
  /** How many passes the broker has completed. Wait for it to rise after `startScrub`. */
  readonly passCount: number;
  /** The time until the next pass is due. It is undefined during a pass, and unless `isEnabled`. */
  readonly nextPassInMs: number | undefined;
  /** True if a pass was due more than a week ago and is not complete. */
  readonly isOverdue: boolean;
  /** The latest 100 repairs, oldest first, whether a pass or a reader found the damage. */
  readonly repaired: readonly RepairedRange[];
  /** The first 100 ranges that are damaged now. */
  readonly damaged: readonly DamagedRange[];
  /** The number of all ranges that are damaged now. */
  readonly damagedCount: number;
}

/** One pass over the segments and indexes of a broker. */
export interface ScrubPass {
  /** When the pass began, in milliseconds since 1970. */
  readonly startedAtMs: number;
  /** When the pass ended, in milliseconds since 1970, or undefined while it runs. */
  readonly endedAtMs: number | undefined;
  /** How many bytes the pass has read. */
  readonly verifiedBytes: number;
  /** How many bytes the pass reads in all. It is an estimate while the pass runs. */
  readonly totalBytes: number;
  /** How many ranges were repaired while the pass ran. */
  readonly repairedRangeCount: number;
  /** How many key indexes were found damaged. The broker rebuilds them from the records. */
  readonly rebuiltIndexCount: number;
  /** How many replicas could not be verified, because they are closed as damaged or a read failed. */
  readonly unverifiedReplicaCount: number;
}

/** Offsets whose damaged copy on a broker was replaced by a good one. */
export interface RepairedRange {
  /** The name of the topic. */
  readonly topic: string;
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** The first offset of the range. */
  readonly fromOffset: number;
  /** The offset after the range. */
  readonly toOffset: number;
  /** Where the good copy came from, such as "broker 2" or "the archive". The wording may change. */
  readonly source: string;
  /** When the range was repaired, in milliseconds since 1970. */
  readonly atMs: number;
}

/** Offsets that a broker cannot read and has not repaired yet. */
export interface DamagedRange {
  /** The name of the topic. */
  readonly topic: string;
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** The first offset of the range. */
  readonly fromOffset: number;
  /** The offset after the range. */
  readonly toOffset: number;
  /** Why the range is not repaired. The wording may change. */
  readonly problem: string;
}
