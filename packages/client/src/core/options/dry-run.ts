import { flag, orForms } from "./option-kind.ts";

/** The options of a call that can check a change without making it. */
export interface DryRunOptions {
  /** Checks the request without changing anything. Default: false. */
  readonly dryRun?: boolean | undefined;
  /** An alias of `dryRun`. Default: false. */
  readonly validateOnly?: boolean | undefined;
}

/** The value often comes from an environment variable. */
const DRY_RUN_FLAG = orForms(flag, ["1", true], ["0", false]);

/** The rules of a call that honours a dry run: spread them into its rules, and ask `isDryRun`. */
export const DRY_RUN_RULES = {
  dryRun: { kind: DRY_RUN_FLAG },
  validateOnly: { kind: DRY_RUN_FLAG },
} as const;

/** Whether checked options ask for a dry run. If the two names disagree, nothing is changed. */
export function isDryRun({ dryRun, validateOnly }: DryRunOptions): boolean {
  return Boolean(dryRun) || Boolean(validateOnly);
}

/** Whether a name means a dry run, in any style, such as `dry_run`. */
export function isDryRunName(name: string): boolean {
  return /^(?:is.?)?(?:dry.?run|validate.?only)$/i.test(name);
}

/** Whether the value of `dryRun` asks for the real change, which every call can honour. */
export function turnsDryRunOff(value: unknown): boolean {
  const meant = typeof value === "boolean" ? value : DRY_RUN_FLAG.convert?.(value ?? 0);
  return meant === false || meant === null;
}
