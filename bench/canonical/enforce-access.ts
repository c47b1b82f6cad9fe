import { randomUUID } from "node:crypto";
import { connect, type UserGrant } from "@stratalog/client";

/** A user and its password. */
export type LogIn = Readonly<Record<"user" | "password", string>>;

/** Takes an open cluster to mode enforce, with a user who may use the names with these prefixes. */
export async function enforceAccess(
  brokers: readonly string[],
  prefixes: readonly string[],
): Promise<LogIn> {
  const password = randomUUID();
  await using first = connect({ brokers: [...brokers] });
  await first.access().init({ name: "admin", password });
  await using root = connect({ brokers: [...brokers], auth: { user: "admin", password } });
  const grants = prefixes.flatMap((prefix): UserGrant[] => [
    { right: "write", resource: "topic", pattern: `${prefix}*` },
    { right: "read", resource: "topic", pattern: `${prefix}*` },
    { right: "read", resource: "group", pattern: `${prefix}*` },
  ]);
  await root.access().createUser({ name: "load", password, grants });
  await root.access().setMode("enforce");
  return { user: "load", password };
}
