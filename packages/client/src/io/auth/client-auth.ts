import { CodedError } from "@stratalog/base";
import type { OptionSet } from "../../core/options/option-check.ts";
import { aFunction, aText, either, flag } from "../../core/options/option-kind.ts";

/** What both kinds of log-in take. */
interface AuthOptions {
  /** Allows a log-in without `tls` beyond loopback, where others can read tokens. Default false. */
  readonly insecure?: boolean;
}

/** A log-in by password. */
export interface PasswordAuth extends AuthOptions {
  /** Name of the user; with `password`. */
  readonly user: string;
  /** The user's password. It is proved by SCRAM and never sent. */
  readonly password: string;
  readonly token?: never;
}

/** A log-in by token. */
export interface TokenAuth extends AuthOptions {
  /**
   * A token of the cluster or of its issuer. A function is called again when the cluster refuses
   * its token, and after two thirds of a JWT's time.
   */
  readonly token: string | (() => string | Promise<string>);
  readonly user?: never;
  readonly password?: never;
}

/** How a client logs in. */
export type ClientAuth = PasswordAuth | TokenAuth;

/** The rules of `auth`. All values count as secret, because a secret may be in the wrong field. */
export const AUTH_OPTIONS: OptionSet = {
  owner: "connect: auth",
  code: "INVALID_CONFIG",
  rules: {
    user: { kind: aText, isSecret: true, otherWords: ["username"] },
    password: { kind: aText, isSecret: true, otherWords: ["pass"] },
    token: { kind: either(aText, aFunction), isSecret: true, otherWords: ["oauthBearerProvider"] },
    insecure: { kind: flag, isSecret: true },
  },
};

/** Throws INVALID_CONFIG unless there is exactly one complete kind of log-in. */
export function checkAuth({ user, password, token }: ClientAuth): void {
  if (token ? !user && !password : user && password) return;
  const message = "connect: auth takes user and password, or a token; none of them may be empty";
  throw new CodedError("INVALID_CONFIG", message);
}
