import { parameter, setParameters } from "./route.ts";

/** Session storage belongs to one tab and port. A cookie would go to every server on the host. */
const STORAGE_NAME = "stratalog.token";
/** The key that `strata console` makes for one run. It is no token of a cluster. */
const COMMAND_KEY = /^[\da-f-]{36}$/;

export function storedToken(): string | undefined {
  return sessionStorage.getItem(STORAGE_NAME) ?? undefined;
}

export function storeToken(token: string | undefined): void {
  if (token === undefined) sessionStorage.removeItem(STORAGE_NAME);
  else sessionStorage.setItem(STORAGE_NAME, token);
}

/** Whether `strata console` serves this page, with the login of that command. */
export function hasCommandKey(): boolean {
  return COMMAND_KEY.test(storedToken() ?? "");
}

/**
 * Moves the key of `strata console` from the URL to the storage, and says whether there was one.
 * Any other token is dropped: a link must not log its reader in as its author.
 */
export function takeCommandKey(): boolean {
  const given = parameter("token");
  if (given !== "") setParameters({ token: undefined });
  const isKey = COMMAND_KEY.test(given);
  if (isKey) storeToken(given);
  return isKey;
}
