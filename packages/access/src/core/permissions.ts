import { CodedError } from "@stratalog/base";
import { GrantIndex } from "./grant-index.ts";
import { ADMINISTRATION, type Grant, grantText } from "./grant.ts";
import { NEEDS, type Operation } from "./needs.ts";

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

  /** Throws the ACCESS_DENIED that a broker would answer with. */
  demand(operation: Operation, name = ""): void {
    if (this.allows(operation, name)) return;
    const { user } = this;
    const { right = "describe", resource } = NEEDS[operation];
    const message = `user ${user} lacks ${grantText({ right, resource, pattern: name })}`;
    throw new CodedError("ACCESS_DENIED", message, { details: { user, right, resource } });
  }
}
