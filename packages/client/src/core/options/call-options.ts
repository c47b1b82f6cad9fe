// Ready-made rules for the small options arguments that many calls share. Build each set once, as a
// constant of the module, and pass it to `takeOptions`. To add an option, spread the set and its rules.
import { type Mistakes, warn } from "./mistakes.ts";
import type { OptionSet, OptionSetOf } from "./option-check.ts";
import { numberFrom, type OptionKind, orAsGiven, signal } from "./option-kind.ts";
import { wordsWith } from "./write-words.ts";

interface SignalOptions {
  /** Aborting this signal makes the call reject with ABORTED. */
  readonly signal?: AbortSignal | undefined;
}

/** Anything else cannot abort a call, so it counts as left out. */
const SIGNAL_OR_NONE: OptionKind = { ...signal, convert: () => null };
const USE_A_SIGNAL = "to limit the wait, pass signal: AbortSignal.timeout(ms)";
const SIGNAL_MISTAKES = warn({
  signal: ["abortSignal"],
  timeoutMs: USE_A_SIGNAL,
  timeout: USE_A_SIGNAL,
});

/** The rules of `{ signal }` for a call that changes nothing. `owner` names the call in messages. */
export function signalOptions(owner: string, mistakes?: Mistakes): OptionSetOf<SignalOptions> {
  return {
    owner,
    code: "INVALID_REQUEST",
    isOptional: true,
    rules: { signal: { kind: SIGNAL_OR_NONE } },
    mistakes: { ...SIGNAL_MISTAKES, ...mistakes },
  };
}

/** The same for a call that stores or deletes something and has no dry run. */
export function changeOptions(owner: string, mistakes?: Mistakes): OptionSetOf<SignalOptions> {
  return { ...signalOptions(owner, mistakes), refusesDryRun: true };
}

/** The rules of the same call inside a transaction, where it has no signal of its own. */
export function inTransaction(set: OptionSet): OptionSet {
  const rules = Object.fromEntries(Object.entries(set.rules).filter(([name]) => name !== "signal"));
  const advice = "pass it to producer.transaction, for the whole transaction";
  const waiting = warn(wordsWith(Object.keys(SIGNAL_MISTAKES), advice));
  return { ...set, rules, mistakes: { ...set.mistakes, ...waiting } };
}

/** The rules of `close({ timeoutMs })`. Closing flushes and commits, so `dryRun` is refused. */
export function closeOptions(owner: string): OptionSetOf<{ readonly timeoutMs?: number }> {
  return {
    owner,
    code: "INVALID_REQUEST",
    isOptional: true,
    refusesDryRun: true,
    rules: { timeoutMs: { kind: orAsGiven(numberFrom(0)) } },
    mistakes: warn({
      timeoutMs: ["timeout", "drainTimeoutMs"],
      signal: 'closing cannot be aborted; limit it with "timeoutMs"',
    }),
  };
}

/** Advice for `keys` in a reader that has only `key`, which is its serde. */
export const NO_KEY_FILTER = "only log.replay and stream.follow select keys";
