import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { readEventFile } from "./event-file.ts";
import { readGitHistory } from "./git-history.ts";
import type { History } from "./history.ts";

/** This package's folder: two levels above both `src/history` and the bundle in `lib/strata`. */
const PACKAGE = fileURLToPath(new URL("../..", import.meta.url));

/**
 * Stratalog's own history: from git in a clone, else the sample in the package. An installed
 * package must not ask git, which would answer with the history of the user's project.
 */
export async function readOwnHistory(packageFolder = PACKAGE): Promise<History> {
  // Sources are not part of the installed package.
  const isClone = existsSync(join(packageFolder, "src"));
  const ofClone = isClone ? await readGitHistory(join(packageFolder, "../..")) : undefined;
  return ofClone ?? readBundledHistory();
}

/** The sample of Stratalog's history that the package contains. */
export async function readBundledHistory(): Promise<History> {
  const history = await readEventFile(join(PACKAGE, "data/stratalog.jsonl.gz"));
  return { ...history, source: "a sample of Stratalog's own history" };
}
