import { describeProgress } from "../describe/describe-ready.ts";
import { firstId } from "../script/arguments.ts";
import type { InteractionCommand } from "./interaction-command.ts";

/** `status 1`: the leader's state of each replica; nothing for other roles. */
export const status: InteractionCommand = (cluster, test) => {
  for (const progress of cluster.node(firstId(test)).raft.status().progress) {
    cluster.output.write(`${progress.id}: ${describeProgress(progress)}\n`);
  }
};
