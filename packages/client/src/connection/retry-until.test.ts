import { CodedError, SeededRandom } from "@stratalog/base";
import { expect, it } from "vitest";
import { RETRY_BACKOFF } from "./core/backoff.ts";
import { retryUntil } from "./retry-until.ts";
import type { Scope } from "../runtime/scope.ts";

it.each([
  [5, "UNKNOWN_TOPIC_OR_PARTITION"],
  [20_000, "REQUEST_TIMED_OUT"],
])("a refusal and then a timeout after %i ms are reported as %s", async (lastMs, code) => {
  let leftMs = 30_000;
  const scope = { sleep: () => Promise.resolve((leftMs = lastMs)) } as unknown as Scope;
  const context = { environment: { random: new SeededRandom(1) }, scope };
  const limits = { backoff: RETRY_BACKOFF, leftMs: () => leftMs, signal: undefined };
  const call = retryUntil(context, limits, (attempt) => {
    if (attempt > 1) leftMs = 0;
    const failed = attempt > 1 ? "REQUEST_TIMED_OUT" : "UNKNOWN_TOPIC_OR_PARTITION";
    return Promise.resolve({ ok: false, error: new CodedError(failed, "failed") });
  });
  await expect(call).rejects.toMatchObject({ code, outcomeUnknown: true });
});
