import { checkUser, newUser } from "@stratalog/access";
import { verifiersOf } from "@stratalog/access/scram-client";
import { CodedError, isUtf8Text } from "@stratalog/base";
import type { BrokerConfig } from "../config/broker-config.ts";
import type { Environment } from "../environment.ts";
import { type AdminFile, readAdminFile } from "./admin-file.ts";

const SETTING = "access.admin.password.file";

/**
 * The administrator that the settings name, by a password or by its hash; undefined without one.
 * Rejects with INVALID_CONFIG, which quotes nothing of the file.
 */
export async function readAdministrator(
  environment: Pick<Environment, "readTextFile">,
  config: BrokerConfig,
): Promise<AdminFile | undefined> {
  if (config.access.adminPassword === undefined) return readAdminFile(environment, config);
  const { name, file } = config.access.adminPassword;
  // The same reading as `strata --password-file`, so that one file serves both.
  const password = environment.readTextFile(file, SETTING).replace(/[\r\n]+$/, "");
  const flaw = flawOf(password);
  if (flaw !== undefined) throw new CodedError("INVALID_CONFIG", `${SETTING} ${file} ${flaw}`);
  const verifiers = await verifiersOf(password);
  const problem = checkUser({ ...newUser(name, 0), verifiers });
  if (problem !== undefined)
    throw new CodedError("INVALID_CONFIG", `access.admin.name: ${problem}`);
  return { setting: SETTING, name, verifiers, mode: "enforce", recover: false };
}

function flawOf(password: string): string | undefined {
  if (password === "") return "is empty";
  if (!isUtf8Text(password)) return "is not UTF-8: save it as UTF-8";
  return /[\r\n]/.test(password) ? "has more than one line" : undefined;
}
