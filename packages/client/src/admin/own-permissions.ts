import { Permissions } from "@stratalog/access/permissions";
import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { isUnknownMethod } from "../connection/core/access-errors.ts";

type Grants = ConstructorParameters<typeof Permissions>[1];

/** Asks what this client may do. A dry run that only reads needs that to fail as its change would. */
export async function ownPermissions(
  cluster: Cluster,
  signal: AbortSignal | undefined,
): Promise<Permissions> {
  const call = { service: "AccessService", request: {}, effect: "read", signal } as const;
  try {
    const { mode, user: name } = await cluster.callAny({ ...call, method: "describeAccess" });
    if (mode !== "enforce") return Permissions.unlimited();
    const { user } = await cluster.callAny({ ...call, method: "describeUser" });
    // The cast is safe: the controller has checked each grant.
    return new Permissions(name, (user?.grants ?? []) as Grants);
  } catch (error) {
    // The first release has no access control.
    if (isUnknownMethod(CodedError.from(error))) return Permissions.unlimited();
    throw error;
  }
}
