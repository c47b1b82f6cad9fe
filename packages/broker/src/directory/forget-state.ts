import type { KeyValueStore } from "@stratalog/base";
import { COORDINATORS } from "@stratalog/coordinators";
import type { GroupDescriptor } from "@stratalog/log-store";
import { forgetPartition } from "@stratalog/replicas";

/** Removes what a replica that does not run has stored outside its log. */
export async function forgetState(
  store: KeyValueStore,
  { group, kind, topic }: GroupDescriptor,
): Promise<void> {
  if (kind === "coordinator") await COORDINATORS.kindOf(topic).forget(store, group);
  else await forgetPartition(store, group);
}
