import { machineTimers } from "@stratalog/base";
import type { Admin } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import type { LossOptions } from "../shared/client-command.ts";
import { noteWait } from "../output/note-wait.ts";
import { confirmLosses } from "../safety/confirm-losses.ts";
import type { AcceptedChange, ChangeCall } from "./run-change.ts";

/** Makes the change of `strata cluster take-over`. */
export async function takeOver(
  admin: Admin,
  call: ChangeCall,
  options: LossOptions,
  context: CliContext,
): Promise<AcceptedChange> {
  const wait = {
    text: () => "checking that the original cluster has stopped, for up to 25 seconds",
  };
  const earlierIds = await admin
    .takeOverArchive({ ...call, validateOnly: true })
    .finally(noteWait(context.output, wait, machineTimers));
  const losses = earlierIds.map(
    (id) =>
      `this deletes the backup of cluster ${id}: at once for topics with erasure or compaction, ` +
      "and the rest over time. That cluster is not running, and must never start again.",
  );
  await confirmLosses(losses, async () => {}, options, context);
  const clusterIds = await admin.takeOverArchive(call);
  const text =
    clusterIds.length === 0
      ? "nothing to take over: this cluster is not a test restore"
      : `this cluster may delete the objects of ${clusterIds.join(", ")}, which must never run again`;
  return { text, json: { clusterIds } };
}
