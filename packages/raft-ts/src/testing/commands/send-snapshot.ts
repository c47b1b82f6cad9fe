import type { SnapshotMessage } from "../../core/messages.ts";
import { describeMessage } from "../describe/describe-message.ts";
import { bareIds, ScriptError } from "../script/arguments.ts";
import type { InteractionCommand } from "./interaction-command.ts";

/**
 * `send-snapshot 1 3`: sends replica 1's newest state to 3, although replica 1's Raft did not ask
 * for it.
 */
export const sendSnapshot: InteractionCommand = (cluster, test) => {
  const [from, to] = bareIds(test);
  if (from === undefined || to === undefined) throw new ScriptError("from whom, and to whom?");
  const { raft, storage } = cluster.node(from);
  const message: SnapshotMessage = {
    type: "snapshot",
    from,
    to,
    term: raft.term,
    snapshot: storage.snapshot(),
  };
  cluster.enqueue([message]);
  cluster.output.write(describeMessage(message));
};
