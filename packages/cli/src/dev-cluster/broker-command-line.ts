import { relative } from "node:path";
import { shellArgument } from "../output/shell-argument.ts";
import { strataCommand } from "../output/strata-command.ts";
import type { DevDirectory } from "./dev-directory.ts";

/**
 * The shell command that starts one broker of a development cluster from this directory. `settings`
 * are the values of `strata dev --set`.
 */
export function brokerCommandLine(
  directory: DevDirectory,
  id: number,
  settings: readonly string[],
): string {
  const path = directory.configPath(id);
  const near = relative("", path);
  const flags = settings.flatMap((setting) => ["--set", setting]);
  const words = ["--config", near.startsWith("..") ? path : near, ...flags];
  return `${strataCommand()} broker ${words.map((word) => shellArgument(word)).join(" ")}`;
}
