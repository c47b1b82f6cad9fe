import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { CodedError } from "@stratalog/base";
import type { AccessInCluster, Given, LoadedFile, PasswordMatch } from "@stratalog/cluster-file";
import { readSecret } from "../shared/secret-input.ts";
import { inGroups } from "./in-groups.ts";

/** Logs in to the cluster. Rejects with AUTHENTICATION_FAILED if the password is wrong. */
export type PasswordLogIn = (user: string, password: string) => Promise<unknown>;

/** The password in a user's `passwordFile`. */
export function readPassword({ folder }: LoadedFile, path: Given<string>): Promise<string> {
  return readSecret(resolve(folder, path.value), "passwordFile");
}

/** Compares the passwords of the file's existing users. Only a login can do that. */
export async function comparePasswords(
  file: LoadedFile,
  access: AccessInCluster | undefined,
  logIn: PasswordLogIn,
): Promise<ReadonlyMap<string, PasswordMatch>> {
  const matches = new Map<string, PasswordMatch>();
  await inGroups(file.content.users, async ({ name, passwordFile }) => {
    const found = access?.users.get(name);
    if (found === undefined || passwordFile === undefined) return;
    const compare = async (): Promise<PasswordMatch> => {
      if (!existsSync(resolve(file.folder, passwordFile.value))) return "no file";
      if (found.mechanisms.length === 0) return "none stored";
      if (!found.isEnabled) return "disabled";
      // The check of the resulting step reports a file that cannot be read, with its line.
      const password = await readPassword(file, passwordFile).catch(() => undefined);
      if (password === undefined) return "different";
      try {
        await logIn(name, password);
        return "same";
      } catch (error) {
        if (CodedError.from(error).code === "AUTHENTICATION_FAILED") return "different";
        throw error;
      }
    };
    matches.set(name, await compare());
  });
  return matches;
}
