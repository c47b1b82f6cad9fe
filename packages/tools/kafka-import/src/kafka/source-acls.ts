import { ACL_ANY, refusedAcls } from "@stratalog/gateways";
import { describeAclsApi, KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import type { PlanInputs } from "../core/import-plan.ts";
import { checkErrorCode } from "./kafka-failure.ts";
import type { SourceCluster } from "./source-cluster.ts";

const EVERY_ACL = {
  resourceTypeFilter: ACL_ANY,
  resourceNameFilter: null,
  patternTypeFilter: ACL_ANY,
  principalFilter: null,
  hostFilter: null,
  operation: ACL_ANY,
  permissionType: ACL_ANY,
};

/** Counts the source's ACLs, and tells which of them this cluster would refuse. */
export async function sourceAcls(
  source: SourceCluster,
  brokerId: number,
): Promise<PlanInputs["acls"]> {
  const { errorCode, resources } = await source.call(brokerId, describeAclsApi, EVERY_ACL);
  if (errorCode !== KAFKA_ERRORS.SECURITY_DISABLED) checkErrorCode(errorCode, "to list its ACLs");
  const all = resources.flatMap(({ acls, ...resource }) =>
    acls.map((entry) => ({ ...resource, ...entry })),
  );
  return { count: all.length, unequal: refusedAcls(all) };
}
