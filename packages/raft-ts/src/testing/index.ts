export { diffLines, withoutLogLines } from "./script/compare-output.ts";
export { parseScript, type ScriptCase, ScriptSyntaxError } from "./script/parse-script.ts";
export {
  rewriteScript,
  runScript,
  type ScriptMismatch,
  type ScriptResult,
} from "./script/run-script.ts";
export type { ScriptEnvironment } from "./script/script-environment.ts";
