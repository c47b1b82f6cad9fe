import { nearestName } from "@stratalog/base";
import { flag, orForms } from "./option-kind.ts";
import { plainName } from "./plain-name.ts";

/** The options of a call that can check a change without making it. */
export interface DryRunOptions {
  /** Checks the request without changing anything. Default: false. */
  readonly dryRun?: boolean | undefined;
  /** An alias of `dryRun`. Default: false. */
  readonly validateOnly?: boolean | undefined;
}

/** The value often comes from an environment variable. */
const DRY_RUN_FLAG = orForms(flag, ["1", true], ["0", false]);

/**
 * The rules of a call that honours a dry run: spread them into its rules, and ask `isDryRun`. The
 * check then refuses other spellings, such as `dry_run`, because ignoring one would make the change.
 */
export const DRY_RUN_RULES = {
  dryRun: { kind: DRY_RUN_FLAG },
  validateOnly: { kind: DRY_RUN_FLAG },
} as const;

const SPELLINGS = ["dryrun", "isdryrun", "validateonly", "isvalidateonly"];

/** Whether checked options ask for a dry run. If the two names disagree, nothing is changed. */
export function isDryRun({ dryRun, validateOnly }: DryRunOptions): boolean {
  return Boolean(dryRun) || Boolean(validateOnly);
}

/** Whether a name without separators means a dry run, allowing for `editsMax` typing errors. */
export function isDryRunName(plain: string, editsMax: number): boolean {
  // Comparing first letters keeps other words out, such as "rerun".
  const spellings = SPELLINGS.filter((spelling) => spelling[0] === plain[0]);
  return nearestName(plain, spellings, editsMax) !== undefined;
}

/** The fields of an argument that ask for a dry run, in any spelling. */
export function dryRunPartOf(argument: unknown): DryRunOptions {
  if (typeof argument !== "object" || argument === null) return {};
  const fields = Object.entries(argument);
  return Object.fromEntries(fields.filter(([name]) => isDryRunName(plainName(name), 0)));
}

/** Whether the value of `dryRun` asks for the real change, which every call can honour. */
export function turnsDryRunOff(value: unknown): boolean {
  const meant =
    typeof value === "boolean" || value === null ? value : DRY_RUN_FLAG.convert?.(value);
  return meant === false || meant === null;
}
