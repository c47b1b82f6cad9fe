/** The result of a check of health, a line each. */
export interface Findings {
  readonly problems: readonly string[];
  /** What works now, and so leaves the cluster healthy, but would not survive a loss. */
  readonly warnings: readonly string[];
}

export const NAMES_MAX = 5;

/** The first names in order, and how many more there are. */
export function namesOf(named: readonly { readonly name: string }[]): string {
  const names = named.map(({ name }) => name).toSorted();
  const rest = names.length - NAMES_MAX;
  return names.slice(0, NAMES_MAX).join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}
