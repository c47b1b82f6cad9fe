import { GrantIndex } from "./grant-index.ts";
import { ADMINISTRATION, type Grant, grantText } from "./grant.ts";
import { NEEDS, type Operation } from "./needs.ts";

/** An operation on the topic, group or transaction of a name. */
export interface PlannedOperation {
  readonly operation: Operation;
  readonly name?: string;
}

/** What a client works out from its own grants about what the brokers would allow it. */
export class Permissions {
  readonly user: string;
  readonly #index: GrantIndex;

  constructor(user: string, grants: readonly Grant[]) {
    this.user = user;
    this.#index = new GrantIndex(grants);
  }

  /** For a cluster that does not enforce permissions. */
  static unlimited(): Permissions {
    return new Permissions("", [ADMINISTRATION]);
  }

  /** `name` may be `prefix*`, which asks about every name with that prefix. */
  allows(operation: Operation, name = ""): boolean {
    const { right, resource } = NEEDS[operation];
    return right === undefined || this.#index.allows(right, resource, name);
  }

  /** A sentence with every permission that the user lacks for these operations, if there is one. */
  lackOf(planned: readonly PlannedOperation[]): string | undefined {
    const lacking = planned
      .filter(({ operation, name }) => !this.allows(operation, name))
      .map(({ operation, name = "" }) => {
        const { right = "describe", resource } = NEEDS[operation];
        return grantText({ right, resource, pattern: name });
      });
    return lacking.length === 0
      ? undefined
      : `user ${this.user} lacks ${[...new Set(lacking)].join(", ")}`;
  }
}
