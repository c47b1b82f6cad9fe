import { BASE_LEVEL, CodedError } from "@stratalog/base";

/** How long a refused call is repeated, because a starting broker may still replay older metadata. */
export const BASE_LEVEL_WAIT_MS = 5_000;

/** Whether a call may go to a cluster below the base level, because it is the way to that level. */
export function isUpgradeCall(method: PropertyKey): boolean {
  return method === "describeUpgrade" || method === "changeUpgrade";
}

/** The refusal of a cluster whose brokers may ignore fields of a call, such as its conditions. */
export function belowBaseLevel(): CodedError {
  return new CodedError(
    "UNSUPPORTED_VERSION",
    `the cluster is below feature level ${BASE_LEVEL}, which this client needs. If all brokers run ` +
      "release 0.11.0, run `strata cluster upgrade finish`. Otherwise upgrade the cluster first, " +
      "and keep the earlier client until then",
    { details: { baseLevel: BASE_LEVEL } },
  );
}

/** Whether an error is that refusal. */
export function isBelowBaseLevel({ details }: CodedError): boolean {
  return details["baseLevel"] !== undefined;
}
