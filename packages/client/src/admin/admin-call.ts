import { isDryRun, isDryRunName } from "../core/options/dry-run.ts";
import { type OptionSet, takeOptions } from "../core/options/option-check.ts";

/** The checked options of a call that changes something. */
export interface TakenChange<Options> {
  readonly options: Options;
  readonly signal: AbortSignal | undefined;
  readonly isDryRun: boolean;
}

/**
 * Checks the options of a call that changes something. A dry run also counts when it is asked for
 * in `subjects`, the arguments that say what to change, as in `deleteQueue({ name, dryRun: true })`.
 */
export function takeChange<Options extends { readonly signal?: AbortSignal | undefined }>(
  set: OptionSet,
  given: Options | undefined,
  ...subjects: readonly unknown[]
): TakenChange<Options> {
  const options = takeOptions(set, given);
  const parts = subjects
    .map((subject) => (typeof subject === "object" ? Object.entries(subject ?? {}) : []))
    .map((fields) => fields.filter(([name]) => isDryRunName(name)))
    .filter((fields) => fields.length > 0)
    .map((fields) => takeOptions(set, { ...options, ...Object.fromEntries(fields) }));
  return {
    options,
    signal: options.signal,
    isDryRun: [options as object, ...parts].some(isDryRun),
  };
}
