import { expect, it } from "vitest";
import { type PushReply, pushVerdictOf, replyKindOf } from "./push-verdict.ts";

const error = { code: "CODE", message: "" };

/** The verdict on an attempt such as "2 of 5". */
function verdictOf(reply: Omit<PushReply, "error">, which = "1 of 5", worksForOthers = false) {
  const [attempt, attempts] = which.split(" of ").map(Number);
  return pushVerdictOf({ ...reply, error }, { address: "0/0", attempt, attempts }, worksForOthers);
}

it.each([
  ["success", [200, 202, 204, 299]],
  ["rejected", [422]],
  ["throttled", [429]],
  ["error", [301, 307, 400, 401, 404, 410, 500, 501, 505, 519, 527, 529, "timed out"]],
  ["unavailable", [502, 503, 504, 520, 521, 522, 523, 524, 525, 526, 530, "disconnected"]],
  ["error", ["cut off", "other status", "malformed"]],
  ["unsent", ["unsent"]],
] as const)("a reply is of the kind %s after %j", (kind, ends) => {
  expect(ends.map((end) => replyKindOf({ end, error }))).toEqual(ends.map(() => kind));
});

it.each([
  [204, "done", "done", "done"],
  [422, "fail", "fail", "fail"],
  [429, "spare", "spare", "retry"],
  [500, "retry", "retry", "retry"],
  [503, "retry", "spare", "retry"],
  ["web page", "retry", "spare", "retry"],
  ["unsent", "spare", "spare", "spare"],
] as const)("%s means %s, at the last attempt %s, and at the only one %s", (end, ...actions) => {
  const verdicts = ["4 of 5", "5 of 5", "1 of 1"].map((which) => verdictOf({ end }, which));
  expect(verdicts.map(({ action }) => action)).toEqual(actions);
});

it("an unavailable endpoint takes the last attempt only if it works for other jobs", () => {
  expect(verdictOf({ end: 502 }, "5 of 5", true).action).toBe("retry");
  expect(verdictOf({ end: 502 }, "5 of 3").action).toBe("spare");
  expect(verdictOf({ end: 429 }, "5 of 5", true).action).toBe("spare");
});

it("Retry-After delays the job by up to an hour, and a spared job waits without it too", () => {
  expect(verdictOf({ end: 429, retryAfterMs: 7_000 })).toMatchObject({ delayMs: 7_000 });
  expect(verdictOf({ end: 500, retryAfterMs: Infinity })).toMatchObject({ delayMs: 3_600_000 });
  expect(verdictOf({ end: 429 })).toMatchObject({ delayMs: 1_000 });
  expect(verdictOf({ end: 500 })).toMatchObject({ delayMs: undefined });
});

it("a response outranks a shutdown but not a cancellation, and an unsent job is spared", () => {
  const [shutdown, cancellation] = [{ action: "release" }, { action: "abort" }] as const;
  expect(verdictOf({ end: 200, interruption: shutdown }).action).toBe("done");
  expect(verdictOf({ end: 200, interruption: cancellation })).toBe(cancellation);
  expect(verdictOf({ end: "disconnected", interruption: shutdown })).toBe(shutdown);
  expect(verdictOf({ end: "unsent", interruption: shutdown }, "1 of 1").action).toBe("spare");
});
