import { mkdir } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import { CodedError } from "@stratalog/base";
import { valuesOfFlags } from "@stratalog/broker";
import type { DevCommandOptions } from "./dev-options.ts";

/** The settings that `--archive` stands for. Throws INVALID_CONFIG when `--set` names a store too. */
export function archiveFlags({ archive, set }: DevCommandOptions): string[] {
  if (archive === undefined) return [];
  if (archive === "") throw new CodedError("INVALID_CONFIG", "--archive needs a directory");
  if (valuesOfFlags(set).some(({ key }) => key === "remote.storage.url")) {
    const message = "--archive and --set remote.storage.url name two stores: give one of them";
    throw new CodedError("INVALID_CONFIG", message);
  }
  if (archive.includes("://")) {
    const message = "--archive takes a directory; for a URL, use --set remote.storage.url=…";
    throw new CodedError("INVALID_CONFIG", message);
  }
  return [`remote.storage.url=${pathToFileURL(archive).href}`];
}

/** Brokers never create the directory of their archive. Rejects with DIRECTORY_UNUSABLE. */
export async function createArchiveDirectory(path: string): Promise<void> {
  try {
    await mkdir(path, { recursive: true, mode: 0o700 });
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const message = `cannot create the directory of --archive: ${reason}`;
    throw new CodedError("DIRECTORY_UNUSABLE", message, { cause: error });
  }
}
