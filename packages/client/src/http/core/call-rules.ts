import type { OptionSet } from "../../core/options/option-check.ts";
import { signal } from "../../core/options/option-kind.ts";

/** The rule that most calls have. */
export const WITH_SIGNAL = { signal: { kind: signal } };

/** The options of a call of the fetch client, which has fewer than the SDK's call of that name. */
export function callRules(call: string, rules: OptionSet["rules"]): OptionSet {
  return { owner: `${call} over HTTP`, code: "INVALID_REQUEST", rules };
}
