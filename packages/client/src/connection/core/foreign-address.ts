import { CodedError, SUBCODE } from "@stratalog/base";

/** The rounds in which the client's own brokers may still respond after a stranger has. */
const PATIENT_ROUNDS = 3;

/** The error for an address at which another cluster has responded. */
export function otherClusterError(
  foreignAddress: string,
  ids: { readonly clusterId: string; readonly expectedClusterId: string },
): CodedError {
  return new CodedError(
    "CLUSTER_ID_MISMATCH",
    `${foreignAddress} leads to cluster ${ids.clusterId}, but this client belongs to cluster ` +
      `${ids.expectedClusterId}. Check where the given and the advertised addresses lead from ` +
      "this machine, or create a new client if the cluster was recreated or restored",
    { details: { subcode: SUBCODE.otherCluster, foreignAddress, ...ids } },
  );
}

/** The error for an address that refuses the client without naming its cluster, as a proxy may. */
export function unknownClusterError(foreignAddress: string, refusal: CodedError): CodedError {
  const message = `${refusal.message} (at ${foreignAddress}, which may lead to another cluster)`;
  return new CodedError(refusal.code, message, { details: { ...refusal.details, foreignAddress } });
}

/** Either error as that of a broker that is down, so that its work moves to the other brokers. */
export function asOutage(cause: CodedError): CodedError {
  return new CodedError("BROKER_NOT_AVAILABLE", cause.message, { cause, details: cause.details });
}

/** Whether an error is one of these three. */
export function isForeign({ details }: CodedError): boolean {
  return details["foreignAddress"] !== undefined;
}

/** Ends a call with the stranger's error when only strangers respond, as after a restore. */
export function checkNotReplaced(failures: readonly CodedError[], round: number): void {
  const foreign = failures.find(isForeign);
  if (foreign === undefined) return;
  if (round > PATIENT_ROUNDS || failures.every(isForeign)) {
    throw CodedError.from(foreign.cause ?? foreign);
  }
}
