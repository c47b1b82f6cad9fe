import { firstWhere } from "@stratalog/base";
import { type Grant, isAdministration, type Resource, type Right } from "./grant.ts";

/** The patterns of one right on one kind of resource. */
interface Patterns {
  readonly names: Set<string>;
  /** Sorted, and none begins with another. */
  readonly prefixes: string[];
}

/** The grants of one user, arranged for the check that every append and fetch passes. */
export class GrantIndex {
  readonly #isAdministrator: boolean;
  readonly #patterns: Record<Resource, { [R in Right]?: Patterns }> = {
    topic: {},
    group: {},
    transaction: {},
    cluster: {},
  };

  constructor(grants: readonly Grant[]) {
    this.#isAdministrator = grants.some(isAdministration);
    for (const { right, resource, pattern } of grants) {
      for (const included of new Set<Right>([right, "describe"])) {
        const patterns = (this.#patterns[resource][included] ??= {
          names: new Set(),
          prefixes: [],
        });
        if (pattern.endsWith("*")) addPrefix(patterns.prefixes, pattern.slice(0, -1));
        else patterns.names.add(pattern);
      }
    }
  }

  /** `name` may be `prefix*`, which asks whether one grant covers every name with that prefix. */
  allows(right: Right, resource: Resource, name: string): boolean {
    if (this.#isAdministrator) return true;
    const patterns = this.#patterns[resource][right];
    if (patterns === undefined) return false;
    return patterns.names.has(name) || hasPrefixOf(patterns.prefixes, name);
  }

  /** Whether the user has the right on at least one name. */
  allowsAny(right: Right, resource: Resource): boolean {
    return this.#isAdministrator || this.#patterns[resource][right] !== undefined;
  }
}

/** Only the last prefix that sorts at or before a name can begin it. */
function hasPrefixOf(prefixes: readonly string[], name: string): boolean {
  const count = countUpTo(prefixes, name);
  const prefix = count === 0 ? undefined : prefixes[count - 1];
  return prefix !== undefined && name.startsWith(prefix);
}

/** Inserts a prefix in place of the longer ones that it covers, unless it is covered itself. */
function addPrefix(prefixes: string[], added: string): void {
  if (hasPrefixOf(prefixes, added)) return;
  const start = countUpTo(prefixes, added);
  let end = start;
  while (prefixes[end]?.startsWith(added)) end++;
  prefixes.splice(start, end - start, added);
}

/** How many of the sorted texts come at or before `text`, by binary search. */
function countUpTo(sorted: readonly string[], text: string): number {
  return firstWhere(0, sorted.length, (at) => (sorted[at] as string) > text);
}
