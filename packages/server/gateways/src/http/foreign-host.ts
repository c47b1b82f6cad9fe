const LOOPBACK_NAMES = ["localhost", "127.0.0.1", "[::1]"];
const HOST = /^(\[[\da-f:.]+\]|[\w.-]+)(?::\d{1,5})?$/;

/**
 * The name in a request's `Host`, unless it is in `hosts` or a name of loopback. Refusing such a
 * request stops DNS rebinding, where the browser takes a foreign page for the same origin.
 */
export function foreignHostIn(
  host: string | undefined,
  hosts: readonly string[],
): string | undefined {
  const name = HOST.exec(host?.toLowerCase() ?? "")?.[1] ?? "";
  return LOOPBACK_NAMES.includes(name) || hosts.includes(name) ? undefined : name;
}
