import { NEEDS, type Operation, type Resource, type Right } from "@stratalog/access";
import { CodedError, SUBCODE, withoutTokens } from "@stratalog/base";
import type { Principal } from "./principal.ts";

/** Names come from clients and are not validated yet, so texts show only this much of them. */
const NAME_CHARACTERS_MAX = 255;

/** What a refused client lacked: a sentence for people, and fields for programs. */
export interface Lack {
  /** Such as "read on topic payroll". */
  readonly needs: string;
  readonly right?: Right;
  readonly resource?: Resource;
  /** Absent for the cluster, and when the right on any name would do. */
  readonly name?: string;
  /** The client had no valid user. */
  readonly needsLogIn?: boolean;
}

/** What a client without a valid user lacks. */
export const LOG_IN_LACKING: Lack = { needs: "a log-in", needsLogIn: true };

/** A client's name for something, fit for a log line or an error. */
export function shownName(name: string): string {
  // The slice is copied, because it would keep a long name in memory.
  return Array.from(withoutTokens(name.slice(0, NAME_CHARACTERS_MAX)))
    .join("")
    .replace(/\p{Cc}/gu, "?");
}

/** What an operation acts on, such as "topic payroll". */
export function resourceText(operation: Operation, name: string): string {
  const { resource, isOnAnyName } = NEEDS[operation];
  const shown = shownName(name);
  if (resource === "cluster") return name === "" ? "the cluster" : `the cluster (${shown})`;
  return isOnAnyName ? `any ${resource}` : `${resource} ${shown}`;
}

/** What an operation needs, such as "read on topic payroll". */
function needText(operation: Operation, name: string): string {
  const { right } = NEEDS[operation];
  return right === undefined
    ? LOG_IN_LACKING.needs
    : `${right} on ${resourceText(operation, name)}`;
}

/** What a client lacks that may not do an operation on `name`. */
export function lackOf(operation: Operation, name: string): Lack {
  const { right, resource, isOnAnyName } = NEEDS[operation];
  if (right === undefined) return LOG_IN_LACKING;
  const lack = { needs: needText(operation, name), right, resource };
  return resource === "cluster" || isOnAnyName ? lack : { ...lack, name: shownName(name) };
}

/** Names user, right and resource, and never says whether the resource exists. */
export function accessDenied({ user }: Principal, operation: Operation, name: string): CodedError {
  const { right = "describe", resource } = NEEDS[operation];
  return new CodedError("ACCESS_DENIED", `user ${user} lacks ${needText(operation, name)}`, {
    details: { user, right, resource },
  });
}

/** For a client that has no valid user, or has lost it. */
export function notLoggedIn({ credential }: Principal): CodedError {
  const messages = {
    none: "this cluster requires authentication: give a user and password, a token or a certificate",
    certificate: "the client certificate names no enabled user of this cluster",
    password: "the session has ended: its user was disabled or deleted, or has a new password",
    token: "the token was revoked, or its user was disabled or deleted",
    issuer: "the token names no enabled user of this cluster",
  };
  const details = credential.type === "none" ? { subcode: SUBCODE.noLogIn } : {};
  return new CodedError("AUTHENTICATION_FAILED", messages[credential.type], { details });
}

/** For a token that was genuine. `isExpired` lets a client know that a new one will do. */
export function tokenExpired(): CodedError {
  return new CodedError("AUTHENTICATION_FAILED", "the token has expired", {
    details: { isExpired: true },
  });
}
