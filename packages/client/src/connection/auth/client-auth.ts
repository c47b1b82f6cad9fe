import { CodedError } from "@stratalog/base";
import type { OptionSet } from "../../core/options/option-check.ts";
import { aFunction, aText, either, flag } from "../../core/options/option-kind.ts";

/** The options that all authentication methods share. */
interface AuthOptions {
  /**
   * Allows authentication without TLS to addresses other than loopback. Anyone on the network can
   * then read the token. Default: false.
   */
  readonly insecure?: boolean;
}

/** Authentication with a user name and a password. */
export interface PasswordAuth extends AuthOptions {
  /** The user name. Requires `password`. */
  readonly user: string;
  /** The user's password. It is verified with SCRAM and never sent over the network. */
  readonly password: string;
  /** Cannot be combined with a password. */
  readonly token?: never;
}

/** Authentication with a token. */
export interface TokenAuth extends AuthOptions {
  /**
   * A token from the cluster or from its OAuth issuer, or a function that returns one. The function
   * is called again when the cluster rejects the token, and after two thirds of a JWT's lifetime.
   */
  readonly token: string | (() => string | Promise<string>);
  /** Cannot be combined with a token. */
  readonly user?: never;
  /** Cannot be combined with a token. */
  readonly password?: never;
}

/** The credentials of a client: a user name and password, or a token. */
export type ClientAuth = PasswordAuth | TokenAuth;

/** The rules of `auth`. All values count as secret, because a secret may be in the wrong field. */
export const AUTH_OPTIONS: OptionSet = {
  owner: "connect: auth",
  code: "INVALID_CONFIG",
  rules: {
    user: { kind: aText, isSecret: true },
    password: { kind: aText, isSecret: true },
    token: { kind: either(aText, aFunction), isSecret: true },
    insecure: { kind: flag, isSecret: true },
  },
};

/** Throws INVALID_CONFIG unless there is exactly one complete kind of login. */
export function checkAuth({ user, password, token }: ClientAuth): void {
  if (token ? !user && !password : user && password) return;
  const message = "connect: auth takes user and password, or a token; none of them may be empty";
  throw new CodedError("INVALID_CONFIG", message);
}
