import { Permissions, type PlannedOperation } from "@stratalog/access";
import type { Stratalog } from "@stratalog/client";

/** Asks what the command's user may do. */
export async function permissionsOf(client: Stratalog, signal: AbortSignal): Promise<Permissions> {
  const access = client.access();
  const { mode, user } = await access.describe({ signal });
  if (mode !== "enforce") return Permissions.unlimited();
  return new Permissions(user, (await access.describeUser(undefined, { signal })).grants);
}

/** Warns if the user may not make the change that a dry run describes. */
export async function noteUnlessAllowed(
  client: Stratalog,
  planned: readonly PlannedOperation[],
  { signal, note }: { readonly signal: AbortSignal; readonly note: (text: string) => void },
): Promise<void> {
  const lack = (await permissionsOf(client, signal)).lackOf(planned);
  if (lack !== undefined) note(`strata: the change itself would fail with ACCESS_DENIED: ${lack}`);
}
