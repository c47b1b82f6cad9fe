import { firstId } from "../script/arguments.ts";
import type { InteractionCommand } from "./interaction-command.ts";

/** `tick-heartbeat 1`: ticks for one heartbeat interval. */
export const tickHeartbeat: InteractionCommand = (cluster, test) => {
  const node = cluster.node(firstId(test));
  for (let i = 0; i < node.heartbeatTicks; i++) node.raft.tick();
};
