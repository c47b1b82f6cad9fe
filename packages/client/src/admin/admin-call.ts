import { dryRunPartOf, isDryRun, turnsDryRunOff } from "../core/options/dry-run.ts";
import type { OptionSet } from "../core/options/option-check.ts";
import type { Cluster } from "../connection/cluster.ts";
import { takeOptions } from "../runtime/take-options.ts";

/** Checks the options of a call that changes nothing. */
export function takeRead<Options extends object>(
  cluster: Cluster,
  set: OptionSet,
  given: Options | undefined,
): Options {
  return takeOptions(set, given, cluster.environment.logger);
}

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
  cluster: Cluster,
  set: OptionSet,
  given: Options | undefined,
  ...subjects: readonly unknown[]
): TakenChange<Options> {
  const { logger } = cluster.environment;
  const options = takeOptions(set, given, logger);
  const parts = subjects
    .map(dryRunPartOf)
    .filter((part) => Object.keys(part).length > 0)
    .map((part) => takeOptions(set, { ...options, ...part }, logger));
  return {
    options,
    signal: options.signal,
    isDryRun: [options as object, ...parts].some(isDryRun),
  };
}

/**
 * Moves settings that were put into a call's last argument to the argument that `set` describes, as
 * in `createTopic({ name }, { partitions: 3 })`. Ignoring them would create something else.
 */
export function gatherSettings<Settings extends object, Options extends object>(
  set: OptionSet,
  settings: Settings,
  options: Options,
): readonly [Settings, Options] {
  if (!isObject(settings) || !isObject(options)) return [settings, options];
  const dryRunPart = dryRunPartOf(options);
  const isMisplaced = ([name]: [string, unknown]): boolean =>
    Object.hasOwn(set.rules, name) &&
    !Object.hasOwn(dryRunPart, name) &&
    Reflect.get(settings, name) === undefined;
  const given = Object.entries(options);
  const misplaced = given.filter(isMisplaced);
  if (misplaced.length === 0) return [settings, options];
  const rest = Object.fromEntries(given.filter((entry) => !isMisplaced(entry))) as Options;
  return [{ ...settings, ...Object.fromEntries(misplaced) }, rest];
}

/**
 * Adds a dry run that is asked for after a call's last argument, as in
 * `purge(filter, { dryRun: true })`. Most calls take it in an argument of its own, so programs
 * without types put it there.
 */
export function withTrailingDryRun<Options>(options: Options, further: unknown): Options {
  if (!isObject(options) || !isObject(further)) return options;
  const asked = Object.entries(dryRunPartOf(further)).filter(
    ([, value]) => value !== undefined && !turnsDryRunOff(value),
  );
  return asked.length === 0 ? options : { ...options, ...Object.fromEntries(asked) };
}

function isObject(value: unknown): boolean {
  return typeof value === "object" && value !== null;
}
