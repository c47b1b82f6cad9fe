import type { GetMetadataResponse } from "@stratalog/protocol";
import type { TokenConnection } from "../ports/token-connection.ts";
import type { CallLimits } from "../ports/transport.ts";
import type { Scope } from "../runtime/scope.ts";

/** Asks a broker for its ids. */
export function askIdentity(
  connection: TokenConnection,
  options: CallLimits & { readonly token?: string },
): Promise<GetMetadataResponse> {
  return connection.call("MetadataService", "getMetadata", { identityOnly: true }, options);
}

/** Uses a new connection, and closes it afterwards or with the scope. */
export async function useOnce<T>(
  connection: TokenConnection,
  scope: Scope,
  use: (connection: TokenConnection) => Promise<T>,
): Promise<T> {
  try {
    scope.check();
    return await scope.race(use(connection));
  } finally {
    connection.close();
  }
}
