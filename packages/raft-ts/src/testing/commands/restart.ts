import { firstId } from "../script/arguments.ts";
import type { InteractionCommand } from "./interaction-command.ts";

/** `restart 1`: the replica starts again with its written state only. */
export const restart: InteractionCommand = (cluster, test) => {
  cluster.node(firstId(test)).restart();
};
