import { readFile } from "node:fs/promises";
import { CodedError, decodeTextFile } from "@stratalog/base";
import { type Deployment, FILES, mounted } from "./deployment.ts";
import type { InitComposeOptions } from "./init-options.ts";

/** The settings for the `--backup` options. Errors: INVALID_CONFIG when a broker would refuse them. */
export async function backupSettings(options: InitComposeOptions): Promise<Deployment["backup"]> {
  const { backup, backupEndpoint, backupRegion } = options;
  if (backup === undefined) return {};
  const settings = {
    "remote.storage.url": backup,
    ...(backupEndpoint !== undefined && { "remote.storage.endpoint": backupEndpoint }),
    ...(backupRegion !== undefined && { "remote.storage.region": backupRegion }),
    ...(options.backupAwsRole === true
      ? { "remote.storage.credentials": "aws" }
      : { "remote.storage.keys.file": mounted(FILES.backupKeys) }),
  };
  const { loadBrokerConfig } = await import("@stratalog/broker");
  const flags = Object.entries(settings).map((pair) => pair.join("="));
  loadBrokerConfig({ flags: ["node.id=1", "data.dir=/data", ...flags] });
  return settings;
}

/** The text of `--backup-keys-file`. The errors leave out the path, which may be a key itself. */
export async function backupKeys(path: string | undefined): Promise<string | undefined> {
  if (path === undefined) return undefined;
  const refuse = (problem: string): never => {
    throw new CodedError("INVALID_CONFIG", `the file given to --backup-keys-file ${problem}`);
  };
  const bytes = await readFile(path).catch(({ code }: NodeJS.ErrnoException) =>
    refuse(code === "ENOENT" ? "does not exist" : `cannot be read: ${code}`),
  );
  const text = decodeTextFile(bytes);
  for (const name of ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]) {
    if (!new RegExp(`${name}[ \\t]*=[ \\t]*\\S`, "i").test(text)) refuse(`has no line ${name}=...`);
  }
  return text;
}
