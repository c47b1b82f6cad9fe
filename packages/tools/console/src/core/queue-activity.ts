import type { GetQueueActivityResponse } from "@stratalog/protocol";
import { countText, totalOf } from "./count-text.ts";
import type { Trend } from "./trend.ts";

export interface ActivitySpan {
  readonly stepMs: number;
  readonly stepCount: number;
}

/** One kind of outcome over a span of time. */
export interface ActivitySeries {
  readonly total: number;
  /** The average over the span. */
  readonly perSecond: number;
  /** Jobs per second at the end of each step. */
  readonly trend: Trend;
}

/** "failed" counts attempts, including those after which a job was dead. */
export type ActivitySums = Readonly<Record<"done" | "failed" | "dead", ActivitySeries>>;

/** Adds up the brokers' counts. Steps are matched by age, so no two clocks need to agree. */
export function sumActivity(
  shares: readonly GetQueueActivityResponse[],
  { stepMs, stepCount }: ActivitySpan,
  nowMs: number,
): ActivitySums {
  const series = (...outcomes: readonly ("done" | "retried" | "dead")[]): ActivitySeries => {
    const countIn = (share: GetQueueActivityResponse, newest: number, oldest: number): number =>
      totalOf(
        outcomes.flatMap((outcome) => share[outcome].slice(newest, oldest + 1)),
        (count) => count,
      );
    const rateIn = (newest: number, oldest: number): number =>
      totalOf(shares, (share) => {
        const spanMs = (oldest - newest) * stepMs + (newest === 0 ? share.elapsedMs : stepMs);
        return (1_000 * countIn(share, newest, oldest)) / spanMs;
      });
    const stepStartMs = nowMs - (shares[0]?.elapsedMs ?? 0);
    const completed = Array.from({ length: stepCount }, (_, index) => {
      const age = stepCount - index;
      return { atMs: stepStartMs - (age - 1) * stepMs, value: rateIn(age, age) };
    });
    return {
      total: totalOf(shares, (share) => countIn(share, 0, stepCount)),
      perSecond: rateIn(0, stepCount),
      // A step that has just begun is too short for a rate of its own.
      trend: [...completed, { atMs: nowMs, value: rateIn(0, 1) }],
    };
  };
  return { done: series("done"), failed: series("retried", "dead"), dead: series("dead") };
}

/** A rate with enough digits that a rare job does not read as none. */
export function jobRateText(perSecond: number): string {
  return perSecond >= 10 ? countText(perSecond) : `${Number(perSecond.toPrecision(2))}`;
}
