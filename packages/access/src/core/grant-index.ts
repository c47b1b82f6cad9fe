import { type Grant, isAdministration, type Resource, type Right } from "./grant.ts";

/** The patterns of one right on one kind of resource. */
interface Patterns {
  readonly names: Set<string>;
  readonly prefixes: string[];
}

/** The grants of one user, arranged for the check that every append and fetch passes. */
export class GrantIndex {
  readonly #isAdministrator: boolean;
  readonly #patterns: Record<Resource, { [R in Right]?: Patterns }> = {
    topic: {},
    group: {},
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
        if (pattern.endsWith("*")) patterns.prefixes.push(pattern.slice(0, -1));
        else patterns.names.add(pattern);
      }
    }
  }

  /** `name` may be `prefix*`, which asks whether one grant covers every name with that prefix. */
  allows(right: Right, resource: Resource, name: string): boolean {
    if (this.#isAdministrator) return true;
    const patterns = this.#patterns[resource][right];
    if (patterns === undefined) return false;
    return patterns.names.has(name) || patterns.prefixes.some((prefix) => name.startsWith(prefix));
  }

  /** Whether the user has the right on at least one name. */
  allowsAny(right: Right, resource: Resource): boolean {
    return this.#isAdministrator || this.#patterns[resource][right] !== undefined;
  }
}
