import { GrantIndex, NEEDS, type Operation } from "@stratalog/access";
import { CodedError } from "@stratalog/base";
import type { AccessAdmin } from "@stratalog/client";

/** An operation on the topic or group of a name. */
export interface PlannedOperation {
  readonly operation: Operation;
  readonly name: string;
}

/**
 * Throws ACCESS_DENIED with every permission that the client's user lacks for these operations. It is
 * for the steps of a plan that brokers cannot check in a dry run.
 */
export async function checkPermissions(
  access: AccessAdmin,
  planned: readonly PlannedOperation[],
  signal: AbortSignal,
): Promise<void> {
  const { mode, user } = await access.describe({ signal });
  if (mode !== "enforce") return;
  const granted = new GrantIndex((await access.describeUser(undefined, { signal })).grants);
  const lacking = planned.flatMap(({ operation, name }) => {
    const { right, resource } = NEEDS[operation];
    const isAllowed = right === undefined || granted.allows(right, resource, name);
    return isAllowed ? [] : `${right} on ${resource} ${name}`;
  });
  if (lacking.length === 0) return;
  const message = `user ${user} lacks ${lacking.join(", ")}`;
  throw new CodedError("ACCESS_DENIED", message, { details: { user } });
}
