import { firstId } from "../script/arguments.ts";
import type { InteractionCommand } from "./interaction-command.ts";

/** `forget-leader 2`: the follower forgets its leader. */
export const forgetLeader: InteractionCommand = (cluster, test) => {
  if (cluster.node(firstId(test)).raft.forgetLeader() === "ignored-for-lease") {
    cluster.output.write("ERROR ignoring MsgForgetLeader due to ReadOnlyLeaseBased\n");
  }
};
