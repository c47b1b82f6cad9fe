import type { Admin } from "@stratalog/client";
import type { AcceptedChange, ChangeCall } from "./run-change.ts";

/** Makes the change of `strata cluster take-over`. */
export async function takeOver(admin: Admin, call: ChangeCall): Promise<AcceptedChange> {
  const clusterIds = await admin.takeOverArchive(call);
  const text =
    clusterIds.length === 0
      ? "nothing to take over: this cluster is not a test restore"
      : `this cluster may delete the objects of ${clusterIds.join(", ")}, which must never run again`;
  return { text, facts: { clusterIds } };
}
