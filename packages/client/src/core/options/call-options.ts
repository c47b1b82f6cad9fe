// Ready-made rules for the small options arguments that many calls share. Build each set once, as a
// constant of the module, and pass it to `takeOptions`. To add an option, spread the set and its rules.
import type { OptionSetOf } from "./option-check.ts";
import { numberFrom, type OptionKind, signal } from "./option-kind.ts";

interface SignalOptions {
  /** Aborting this signal makes the call reject with ABORTED. */
  readonly signal?: AbortSignal | undefined;
}

/** Anything else cannot abort a call, so it counts as left out. */
const SIGNAL_OR_NONE: OptionKind = { ...signal, convert: () => null };
const USE_A_SIGNAL = "to limit the wait, pass signal: AbortSignal.timeout(ms)";

/** The rules of `{ signal }` for a call that changes nothing. `owner` names the call in messages. */
export function signalOptions(owner: string): OptionSetOf<SignalOptions> {
  return {
    owner,
    code: "INVALID_REQUEST",
    isLenient: true,
    rules: { signal: { kind: SIGNAL_OR_NONE, otherWords: ["abortSignal"] } },
    hints: { timeoutMs: USE_A_SIGNAL, timeout: USE_A_SIGNAL },
  };
}

/**
 * The rules of `{ signal }` for a call that stores or deletes something and has no dry run, so that
 * `dryRun` is refused. `refused` has further words that must not be ignored, with advice for each.
 */
export function changeOptions(
  owner: string,
  refused: Readonly<Record<string, string>> = {},
): OptionSetOf<SignalOptions> {
  return { ...signalOptions(owner), refusesDryRun: true, refused };
}

/** The rules of `close({ timeoutMs })`. Closing flushes and commits, so `dryRun` is refused. */
export function closeOptions(owner: string): OptionSetOf<{ readonly timeoutMs?: number }> {
  return {
    owner,
    code: "INVALID_REQUEST",
    isLenient: true,
    refusesDryRun: true,
    rules: { timeoutMs: { kind: numberFrom(0), otherWords: ["timeout", "drainTimeoutMs"] } },
    hints: { signal: 'closing cannot be aborted; limit it with "timeoutMs"' },
  };
}
