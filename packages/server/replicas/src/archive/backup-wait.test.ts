import { expect, test } from "vitest";
import { waitAfterAnswer, waitAfterFailure, beginWait } from "./backup-wait.ts";

const BEGUN = beginWait({ target: undefined, deadlineMs: 30_000 });
const BEHIND = { target: 7, lacks: "offsets 0 to 6" };
const STUCK = { ...BEHIND, obstacle: "no access" };

test("a leader's target is kept until the backup reaches it, but not for the next leader", () => {
  const behind = waitAfterAnswer(BEGUN, BEHIND, 0);
  expect(behind).toMatchObject({ target: 7, giveUpAtMs: 30_000 });
  expect(waitAfterAnswer(behind, { target: 7 }, 1)).toBe("complete");
  expect(waitAfterFailure(behind, "gone").target).toBeUndefined();
});

test("an obstacle ends the wait three seconds after it was first seen, unless it goes away", () => {
  const stuck = waitAfterAnswer(waitAfterAnswer(BEGUN, STUCK, 1_000), STUCK, 2_000);
  expect(stuck).toMatchObject({ giveUpAtMs: 4_000, gap: { reason: "no access" } });
  expect(waitAfterAnswer(stuck, BEHIND, 3_000).giveUpAtMs).toBe(30_000);
  expect(waitAfterAnswer(BEGUN, STUCK, 29_000).giveUpAtMs).toBe(30_000);
});

test("a failure is the reason only if no leader has answered", () => {
  expect(waitAfterFailure(BEGUN, "gone").gap).toEqual({ reason: "no leader answers: gone" });
  expect(waitAfterFailure(waitAfterAnswer(BEGUN, STUCK, 0), "gone").gap).toEqual({
    lacks: "offsets 0 to 6",
    reason: "no access",
  });
});
