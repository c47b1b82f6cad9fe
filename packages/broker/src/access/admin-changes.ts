import {
  type AccessChange,
  type AccessState,
  ADMINISTRATION,
  isAdministrator,
  SCRAM_MECHANISMS,
} from "@stratalog/access";
import type { AdminFile } from "./admin-file.ts";

/** The changes that give an open cluster the file's administrator and mode. None in another mode. */
export function changesToLeaveOpen(access: AccessState, file: AdminFile): readonly AccessChange[] {
  const { name, verifiers, mode } = file;
  if (access.mode !== "open") return [];
  if (!access.users.has(name)) return [{ type: "init", name, verifiers, mode }];
  const restoring = restoredAdministrator(access, file);
  return [...(restoring === undefined ? [] : [restoring]), { type: "set-mode", mode }];
}

/** The change that gives the file's user its password and right back; undefined if it has them. */
export function restoredAdministrator(
  access: AccessState,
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
