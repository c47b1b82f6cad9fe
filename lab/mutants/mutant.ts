/** A check that is known to find a bug, and its name in the output. */
export interface OwnCheck {
  readonly name: string;
  readonly command: readonly string[];
}

/** One planted bug: in `path`, the one place that reads `find` becomes `replace`. */
export interface Mutant {
  /** Says the bug. */
  readonly id: string;
  readonly path: string;
  readonly find: string;
  readonly replace: string;
  /** Runs in place of the suite's checks, which must include all that these do. */
  readonly checks?: readonly OwnCheck[];
}

/** A set of bugs and the checks that must find them. */
export interface MutantSuite {
  readonly name: string;
  readonly planted: readonly Mutant[];
  /** Folders whose changes make earlier results void. */
  readonly dependsOn: readonly string[];
  /**
   * Commands that must all succeed on the unchanged code, and one of which must fail on a changed
   * one.
   */
  readonly checks: readonly (readonly string[])[];
}

/**
 * The changed text, or undefined when the mutant no longer applies: its place is gone or stands
 * twice.
 */
export function applyMutant(mutant: Mutant, text: string): string | undefined {
  const parts = text.split(mutant.find);
  return parts.length === 2 ? parts.join(mutant.replace) : undefined;
}
