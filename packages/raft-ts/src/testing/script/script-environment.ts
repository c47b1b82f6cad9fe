import type { ScriptCase } from "./parse-script.ts";

/** Carries out the commands of one script, one after the other. */
export interface ScriptEnvironment {
  readonly commands: readonly string[];
  /** The command's output. */
  run(test: ScriptCase): string;
}
