import { COORDINATORS } from "@stratalog/coordinators";
import type { GroupDescriptor } from "@stratalog/log-store";
import { forgetIndex, forgetPartition } from "@stratalog/replicas";
import type { BrokerDirectory } from "./broker-directory.ts";

/** Removes what a replica that does not run has stored outside its log. */
export async function forgetState(
  { keyValue, fileSystem, path }: BrokerDirectory,
  { group, kind, topic }: GroupDescriptor,
): Promise<void> {
  if (kind === "coordinator") return await COORDINATORS.kindOf(topic).forget(keyValue, group);
  await forgetPartition(keyValue, group);
  await forgetIndex(fileSystem, path, group);
}
