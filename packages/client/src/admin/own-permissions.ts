import { Permissions, type PlannedOperation } from "@stratalog/access/permissions";
import type { Cluster } from "../connection/cluster.ts";

type Grants = ConstructorParameters<typeof Permissions>[1];

/**
 * Warns if the user may not make the change that a dry run describes. A dry run that only reads
 * must not fail then, because the permission to describe is enough for it.
 */
export async function warnUnlessAllowed(
  cluster: Cluster,
  planned: readonly PlannedOperation[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const permissions = await ownPermissions(cluster, signal);
  warnOfLack(cluster, permissions.lackOf(planned));
}

/** Warns of the result of `Permissions.lackOf`. */
export function warnOfLack(cluster: Cluster, lack: string | undefined): void {
  if (lack === undefined) return;
  const text = `the change itself would fail with ACCESS_DENIED: ${lack}`;
  cluster.environment.logger.warn({ code: "ACCESS_DENIED" }, text);
}

/** Asks what this client may do. */
export async function ownPermissions(
  cluster: Cluster,
  signal: AbortSignal | undefined,
): Promise<Permissions> {
  const call = { service: "AccessService", request: {}, effect: "read", signal } as const;
  const { mode, user: name } = await cluster.callAny({ ...call, method: "describeAccess" });
  if (mode !== "enforce") return Permissions.unlimited();
  const { user } = await cluster.callAny({ ...call, method: "describeUser" });
  // The cast is safe: the controller has checked each grant.
  return new Permissions(name, (user?.grants ?? []) as Grants);
}
