// Ready-made rules for the small options arguments that many calls share. Build each set once, as a
// constant of the module, and pass it to `takeOptions`. To add an option, spread the set and its rules.
import { type Mistakes, sameAdvice } from "./mistakes.ts";
import { type OptionSet, type OptionSetOf, takeOptions, withoutOptions } from "./option-check.ts";
import { numberFrom, signal } from "./option-kind.ts";

interface SignalOptions {
  /** Aborting this signal makes the call reject with ABORTED. */
  readonly signal?: AbortSignal | undefined;
}

/** The rules of `{ signal }`. `owner` names the call in messages. */
export function signalOptions(owner: string, mistakes?: Mistakes): OptionSetOf<SignalOptions> {
  return { owner, code: "INVALID_REQUEST", rules: { signal: { kind: signal } }, mistakes };
}

/** The rules of the same call inside a transaction, where it has no signal of its own. */
export function inTransaction(set: OptionSet): OptionSet {
  const advice = "pass it to producer.transaction, for the whole transaction";
  return withoutOptions(set, set.owner, { signal: advice });
}

/** The rules of `close({ timeoutMs })`. */
export function closeOptions(owner: string): OptionSetOf<{ readonly timeoutMs?: number }> {
  return {
    owner,
    code: "INVALID_REQUEST",
    rules: { timeoutMs: { kind: numberFrom(0) } },
    mistakes: { signal: 'closing cannot be aborted; limit it with "timeoutMs"' },
  };
}

/**
 * Refuses options after a call's last argument, as in `purge(filter, { dryRun: true })`. Most calls
 * take theirs in an argument of its own, so programs without types put them there.
 */
export function refuseFurtherOptions(owner: string, further: unknown): void {
  if (further === undefined) return;
  const advice = "this call takes its options in one object, so move it into the argument before";
  const mistakes = sameAdvice(Object.keys(further ?? {}), advice);
  takeOptions({ owner, code: "INVALID_REQUEST", rules: {}, mistakes }, further as object);
}

/** Advice for `keys` in a reader that has only `key`, which is its serde. */
export const NO_KEY_FILTER = "only log.replay and stream.follow select keys";
