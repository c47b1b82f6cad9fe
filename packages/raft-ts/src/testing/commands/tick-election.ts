import { firstId } from "../script/arguments.ts";
import type { InteractionCommand } from "./interaction-command.ts";

/** `tick-election 1`: ticks for the shortest election timeout. */
export const tickElection: InteractionCommand = (cluster, test) => {
  const node = cluster.node(firstId(test));
  for (let i = 0; i < node.electionTicks; i++) node.raft.tick();
};
