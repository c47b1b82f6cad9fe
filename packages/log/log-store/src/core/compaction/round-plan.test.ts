import { describe, expect, it } from "vitest";
import { expiredOffset, NEVER_CLEANED, withAgreement } from "./cleaning-state.ts";
import { planRound } from "./round-plan.ts";

const POLICY = {
  minLagMs: 0,
  maxLagMs: Infinity,
  deleteRetentionMs: 0,
  minDirtyRatio: 0.5,
  mergeSpanMs: 0,
};

const ENDS = { stableIndex: 5, stableOffset: 50, lastOffset: 49 };

/** Four sealed segments and an active one. Each has 10 offsets and was written in 100 ms. */
function segments(aheadMs: number) {
  return [0, 1, 2, 3, 4].map((at) => ({
    baseIndex: at + 1,
    lastIndex: at + 1,
    baseOffset: 10 * at,
    nextOffset: 10 * at + 10,
    sizeBytes: 1_000,
    createdMs: 100 * at,
    maxTimestampMs: 100 * at + 100 + aheadMs,
    hasAllTimes: true,
    identity: at,
    isSealed: at < 4,
  }));
}

describe("A pass", () => {
  it.each([
    ["begins at the dirty ratio", 20, {}, 40],
    ["waits below it", 30, { maxLagMs: 201 }, undefined],
    ["begins below it after the longest lag", 30, { maxLagMs: 200 }, 40],
    ["leaves young records alone", 0, { minLagMs: 201 }, 20],
    ["is not held up by timestamps in the future", 0, { minLagMs: 200, aheadMs: 1e9 }, 30],
    ["needs a dirty segment", 40, { minDirtyRatio: 0, maxLagMs: 1 }, undefined],
  ])("%s", (_, cleanOffset, differences, endOffset) => {
    const { aheadMs, ...policy } = { aheadMs: 0, ...differences };
    const offsets = { cleanOffset, resumeOffset: cleanOffset, passEndOffset: cleanOffset };
    const cleaning = { ...NEVER_CLEANED, ...offsets };
    const log = { segments: segments(aheadMs), ...ENDS, cleaning };
    const plan = planRound(log, { ...POLICY, ...policy }, { wallMs: 500, slowestMs: () => 500 });
    expect(plan?.passEndOffset).toBe(endOffset);
  });
});

it("a segment whose batches may lack their times is as young as the next one", () => {
  const unknown = segments(0).map((one) => ({
    ...one,
    maxTimestampMs: -1,
    hasAllTimes: undefined,
  }));
  const log = { segments: unknown, ...ENDS, cleaning: NEVER_CLEANED };
  const plan = planRound(log, { ...POLICY, minLagMs: 201 }, { wallMs: 500, slowestMs: () => 500 });
  expect(plan?.passEndOffset).toBe(20);
});

it("frequent agreements stay few, and tombstones expire late by at most an eighth", () => {
  let state = NEVER_CLEANED;
  for (let nowMs = 1; nowMs < 400; nowMs++) {
    state = withAgreement(state, { offset: nowMs, wallMs: nowMs }, 80, nowMs);
    expect(state.agreements.length).toBeLessThan(12);
    expect(expiredOffset(state, nowMs, 80)).toBeLessThanOrEqual(Math.max(0, nowMs - 80));
    expect(expiredOffset(state, nowMs, 80)).toBeGreaterThanOrEqual(nowMs - 90);
  }
});

it.each([
  ["another broker's clock is behind", 50, 0],
  ["another broker's clock is far behind", 2_000, 0],
  ["the first agreement is dated far ahead", 0, 1e9],
])("tombstones of a busy log expire although %s", (_name, behindMs, firstMs) => {
  let state = withAgreement(NEVER_CLEANED, { offset: 1, wallMs: firstMs }, 80, firstMs);
  for (let nowMs = 2; nowMs <= 10_000; nowMs++) {
    state = withAgreement(state, { offset: nowMs, wallMs: nowMs }, 80, nowMs - behindMs);
  }
  const expired = expiredOffset(state, 10_000 - behindMs, 80);
  expect(expired).toBeLessThanOrEqual(10_000 - behindMs - 80);
  expect(expired).toBeGreaterThanOrEqual(10_000 - 2 * behindMs - 90);
  expect(state.agreements.length).toBeLessThanOrEqual(32);
});
