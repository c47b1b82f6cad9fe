import { ScriptError } from "../script/arguments.ts";
import type { InteractionCommand } from "./interaction-command.ts";

/** `log-level none`: prints only errors from now on; any other level prints everything again. */
export const logLevel: InteractionCommand = (cluster, test) => {
  const name = test.args[0]?.key ?? "";
  if (!cluster.output.setLevel(name)) throw new ScriptError(`there is no log level ${name}`);
};
