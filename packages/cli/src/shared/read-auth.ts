import { stat } from "node:fs/promises";
import { CodedError } from "@stratalog/base";
import type { ClientAuth } from "@stratalog/client";
import type { AuthOptions } from "./auth-options.ts";
import { askSecret, readSecret } from "./secret-input.ts";

/** What flags, the environment or a profile say. Only the environment holds secrets. */
interface Source extends AuthOptions {
  readonly password?: string | undefined;
  readonly token?: string | undefined;
}

/**
 * The login of a command; undefined for none. Flags go before the environment, and that before the
 * profile: the first that says anything chooses between password and token. Errors: INVALID_CONFIG.
 */
export async function readAuth(
  flags: AuthOptions,
  environment: Readonly<Record<string, string | undefined>>,
  profile: AuthOptions,
): Promise<ClientAuth | undefined> {
  const variable = (name: string): string | undefined =>
    environment[`STRATALOG_${name}`] || undefined;
  const variables = {
    user: variable("USER"),
    password: variable("PASSWORD"),
    passwordFile: variable("PASSWORD_FILE"),
    token: variable("TOKEN"),
    tokenFile: variable("TOKEN_FILE"),
  };
  const sources: readonly Source[] = [flags, variables, profile];
  const first = sources.find((source) => isByToken(source) || isByPassword(source));
  if (first === undefined) return undefined;
  const insecure = flags.authInsecure ?? profile.authInsecure ?? false;
  if (!isByToken(first)) return { ...(await readUser(sources)), insecure };
  if (isByPassword(first)) {
    throw new CodedError(
      "INVALID_CONFIG",
      "authenticate with a user or with a token, not with both",
    );
  }
  const { token = "", tokenFile } = first;
  if (tokenFile === undefined) return { token, insecure };
  const read = (): Promise<string> => readSecret(tokenFile, "--token-file");
  const initial = await read();
  // A long command follows a token that is replaced in its file. A pipe can be read only once.
  return { token: (await stat(tokenFile)).isFile() ? read : initial, insecure };
}

async function readUser(
  sources: readonly Source[],
): Promise<{ readonly user: string; readonly password: string }> {
  const user = sources.find((source) => source.user !== undefined)?.user;
  if (user === undefined) {
    const message = "a password needs --user; to set a new password, use --new-password-file";
    throw new CodedError("INVALID_CONFIG", message);
  }
  // A password that stands beside another user's name is not this user's.
  const source = sources.find((each) => hasPassword(each) && (each.user ?? user) === user);
  const password =
    source?.passwordFile === undefined
      ? (source?.password ?? (await askSecret(`Password of ${user}: `)))
      : await readSecret(source.passwordFile, "--password-file");
  if (password !== "") return { user, password };
  const message = "--user needs a password: give --password-file, or set STRATALOG_PASSWORD";
  throw new CodedError("AUTHENTICATION_FAILED", message);
}

function isByToken({ token, tokenFile }: Source): boolean {
  return (token ?? tokenFile) !== undefined;
}

function isByPassword(source: Source): boolean {
  return source.user !== undefined || hasPassword(source);
}

function hasPassword({ password, passwordFile }: Source): boolean {
  return (password ?? passwordFile) !== undefined;
}
