import type { Operation } from "@stratalog/access";
import { boundUnnamedId, CodedError, userOfUnnamed } from "@stratalog/base";
import type { PartitionBounds } from "@stratalog/partition";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";

const NAMED_ID = /^\P{Cc}{1,249}$/u;

/**
 * Decides who may use a transactional id. A named id needs a right. An unnamed one belongs to the
 * user whose name it ends with, so every broker knows its owner and nothing is stored for that.
 */
export class TransactionRights {
  readonly #access: Access;

  constructor(access: Access) {
    this.#access = access;
  }

  /** For looking at a transaction, and for an operator's abort. Returns the id as it is stored. */
  demand(principal: Principal, operation: Operation, givenId: string): string {
    const id = boundId(givenId, principal);
    if (userOfUnnamed(id) !== principal.user) this.#access.demand(principal, operation, id);
    return id;
  }

  /** For acting as its producer. No right opens the unnamed id of another user to that. */
  demandAsProducer(principal: Principal, operation: Operation, givenId: string): string {
    const id = this.demand(principal, operation, givenId);
    if ((userOfUnnamed(id) ?? principal.user) === principal.user) return id;
    const { user } = principal;
    throw new CodedError(
      "ACCESS_DENIED",
      `transaction ${id} belongs to another user than ${user}`,
      {
        details: { user, right: "write", resource: "transaction" },
      },
    );
  }

  /** For a batch, which names only a producer id. The refusal does not tell whose that is. */
  demandForBatch(principal: Principal, id: string): void {
    try {
      this.demandAsProducer(principal, "beginTransaction", id);
    } catch (error) {
      if (!CodedError.is(error) || error.code !== "ACCESS_DENIED") throw error;
      const message = `user ${principal.user} may not write in the transaction of this producer id`;
      throw new CodedError("ACCESS_DENIED", message, { details: error.details });
    }
  }

  /** Whether the caller may see a stored id. */
  sees(principal: Principal, id: string): boolean {
    return (
      this.#access.allows(principal, "describeTransaction", id) ||
      userOfUnnamed(id) === principal.user
    );
  }

  /** A partition's bounds, without the id of an open transaction that the reader may not see. */
  boundsFor(principal: Principal, bounds: PartitionBounds): PartitionBounds {
    const open = bounds.oldestOpen;
    if (open?.transactionalId === undefined) return bounds;
    if (this.sees(principal, open.transactionalId)) return bounds;
    return { ...bounds, oldestOpen: { producerId: open.producerId, openedAtMs: open.openedAtMs } };
  }
}

/** The id as it is stored. Throws INVALID_REQUEST for a text that is no id. */
function boundId(id: string, { user }: Principal): string {
  const unnamed = boundUnnamedId(id, user);
  if (unnamed !== undefined) return unnamed;
  if (NAMED_ID.test(id)) return id;
  const shown = JSON.stringify(id.slice(0, 60));
  throw new CodedError(
    "INVALID_REQUEST",
    `${shown} is not a valid transactional id: use 1 to 249 characters, and no control characters`,
  );
}
