import { firstId } from "../script/arguments.ts";
import type { InteractionCommand } from "./interaction-command.ts";

/** `campaign 1`: the replica starts an election. */
export const campaign: InteractionCommand = (cluster, test) => {
  cluster.node(firstId(test)).raft.campaign();
};
