import { parseInteger, valueOf } from "../script/arguments.ts";
import type { InteractionCommand } from "./interaction-command.ts";

/** `transfer-leadership from=1 to=2`: asks replica 1 to transfer leadership to 2. */
export const transferLeadership: InteractionCommand = (cluster, test) => {
  const from = cluster.node(parseInteger(valueOf(test, "from")));
  from.raft.transferLeadership(parseInteger(valueOf(test, "to")));
};
