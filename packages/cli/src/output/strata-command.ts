import { readFileSync, realpathSync } from "node:fs";
import { delimiter, dirname, join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { shellArgument } from "./shell-argument.ts";

/** The program behind the commands `strata` and `stratalog`. */
export const STRATA = fileURLToPath(new URL("../../bin/strata.js", import.meta.url));

/** Where a user types a command. */
export interface Place {
  readonly folder: string;
  /** The variable PATH. */
  readonly path: string;
}

/**
 * The command that starts this program in the user's folder: `npx stratalog` in a clone or a
 * project that has it installed, `strata` where it is installed globally, else `node` and its path.
 * Without a local installation npx would run another package of that name from the registry.
 */
export function strataCommand({ folder, path }: Place = herePlace()): string {
  for (let at = resolve(folder); ; at = dirname(at)) {
    if (isOurs(join(at, "node_modules", ".bin", "stratalog"))) return "npx stratalog";
    if (at === dirname(at)) break;
  }
  // npx and `npm run` add these folders to the PATH of the programs that they start.
  const folders = path
    .split(delimiter)
    .filter((each) => !each.endsWith(join("node_modules", ".bin")));
  if (folders.some((each) => isOurs(join(each, "strata")))) return "strata";
  const near = relative(folder, STRATA);
  return `node ${shellArgument(near.startsWith("..") ? STRATA : near)}`;
}

function herePlace(): Place {
  return { folder: process.cwd(), path: process.env["PATH"] ?? "" };
}

/** Whether a command is a link to this program, or a script that starts it. */
function isOurs(command: string): boolean {
  try {
    return (
      realpathSync(command) === realpathSync(STRATA) ||
      readFileSync(command, "utf8").includes("cli/bin/strata.js")
    );
  } catch {
    // There is no such command.
    return false;
  }
}
