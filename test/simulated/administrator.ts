import { verifiersOf } from "@stratalog/access/scram-client";
import type { Call } from "@stratalog/services";
import { CALL, type ChangingCluster } from "../kit/simulation/changing-cluster.ts";

/** The first administrator, as `access.admin.file` holds it. */
export const ADM = { name: "adm", verifiers: await verifiersOf("a password") };

/** A call of a user who has shown a certificate. */
export function callOf(user: string): Call {
  return { ...CALL, principal: { ...CALL.principal, user, credential: { type: "certificate" } } };
}

/** Takes an open cluster to `enforce`, as an operator does. */
export async function enforce(cluster: ChangingCluster): Promise<void> {
  const { users } = cluster.services;
  await cluster.settled(users.init(ADM.name, ADM.verifiers, CALL));
  await cluster.settled(
    users.setMode({ mode: "enforce", trustsPeerNetwork: true }, callOf(ADM.name)),
  );
}
