import { RunningProgram } from "../../kit/strata/strata-process.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";

export const GUIDE = "docs/guides/http.md";

/** Starts one command of the guide. It replaces the shell, so that a signal reaches it. */
export function startCommand(
  command: string,
  options: { readonly env: Record<string, string>; readonly cwd?: string },
): RunningProgram {
  const script = command.replace(/^strata /, `"${process.execPath}" "${STRATA}" `);
  return new RunningProgram("sh", ["-c", `exec ${script}`], options);
}
