import { type AccessState, expiringTokens } from "@stratalog/access";

const NAMED_TOKENS_MAX = 5;

/**
 * What health reports about tokens. The texts have dates and no time spans, so that those of all
 * brokers are equal and are shown once.
 */
export function tokenWarnings(
  state: AccessState,
  wallMs: number,
  { namesUsers }: { readonly namesUsers: boolean },
): readonly string[] {
  const tokens = expiringTokens(state, wallMs);
  if (tokens.length === 0) return [];
  if (!namesUsers) {
    return [`${countText(tokens.length, "")}: an administrator can run \`strata token list\``];
  }
  const named = tokens.slice(0, NAMED_TOKENS_MAX).map(({ user, id, expiresMs }) => {
    const date = `${new Date(expiresMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
    return (
      `the token ${id} of user ${user} ${expiresMs <= wallMs ? "expired" : "expires"} on ${date}: ` +
      "replace it with `strata token create`, or revoke it if nothing uses it"
    );
  });
  const restCount = tokens.length - named.length;
  if (restCount === 0) return named;
  return [...named, `${countText(restCount, "more ")}: see \`strata token list\``];
}

function countText(count: number, adjective: string): string {
  return count === 1
    ? `1 ${adjective}token expires soon or has expired`
    : `${count} ${adjective}tokens expire soon or have expired`;
}
