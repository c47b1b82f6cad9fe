import {
  type AccessChange,
  ADMINISTRATION,
  isAdministrator,
  SCRAM_MECHANISMS,
} from "@stratalog/access";
import type { MetadataImage } from "@stratalog/metadata";
import type { AdminFile } from "./admin-file.ts";

/**
 * The change that makes the file's user the first administrator of a formed cluster. Undefined when
 * the cluster has had a change of access.
 */
export function firstAdministrator(
  image: MetadataImage,
  { name, verifiers, mode }: AdminFile,
): Extract<AccessChange, { readonly type: "init" }> | undefined {
  if (image.access.revision > 0) return undefined;
  // A cluster with topics has clients, none of which has a user: `enforce` would stop them all.
  const isInUse = [...image.topics.values()].some(({ kind }) => kind === "clients");
  return { type: "init", name, verifiers, mode: isInUse ? "report" : mode };
}

/** The change that gives the file's user its password and right back; undefined if it has them. */
export function restoredAdministrator(
  { access }: MetadataImage,
  { name, verifiers }: AdminFile,
): AccessChange | undefined {
  const user = access.users.get(name);
  const hasPassword = JSON.stringify(user?.verifiers) === JSON.stringify(verifiers);
  if (isAdministrator(user) && hasPassword) return undefined;
  return {
    type: "change-user",
    name,
    expected: "any",
    isEnabled: true,
    removedMechanisms: SCRAM_MECHANISMS,
    verifiers,
    granted: [ADMINISTRATION],
  };
}
