/** Ends each part of a message of OAUTHBEARER. */
const SEPARATOR = "\u0001";

/** A client's message of PLAIN (RFC 4616); undefined when malformed, or acting as another user. */
export function readPlainMessage(
  message: string,
): { readonly user: string; readonly password: string } | undefined {
  const [actingAs, user, password, surplus] = message.split("\0", 4);
  if (!user || !password || surplus !== undefined) return undefined;
  return actingAs === "" || actingAs === user ? { user, password } : undefined;
}

/**
 * A client's first message of OAUTHBEARER (RFC 7628); undefined when it is malformed. `actingAs` is
 * empty unless the client names a user. Extensions are ignored.
 */
export function readBearerMessage(
  message: string,
): { readonly token: string; readonly actingAs: string } | undefined {
  if (!message.endsWith(SEPARATOR + SEPARATOR)) return undefined;
  const [first = "", ...pairs] = message.split(SEPARATOR);
  const header = /^[ny],(?:a=([^,]*))?,$/.exec(first);
  const [authorization = "", second] = pairs.filter((pair) => pair.startsWith("auth="));
  const token = /^auth=Bearer +([!-~]+)$/i.exec(authorization)?.[1];
  if (header === null || token === undefined || second !== undefined) return undefined;
  return { token, actingAs: header[1] ?? "" };
}
