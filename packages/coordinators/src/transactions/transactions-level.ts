import { CodedError } from "@stratalog/base";
import { LEVEL } from "@stratalog/metadata";
import type { CoordinatorContext } from "../host/coordinator-kind.ts";

/** Throws below the level of transactions: earlier releases would take their topic for the groups'. */
export function checkTransactionsLevel(context: CoordinatorContext): void {
  const { featureLevel } = context.view.image;
  if (featureLevel >= LEVEL.transactions) return;
  if (!context.isCurrent()) {
    const message = "this broker has just started and does not know the feature level; try again";
    throw new CodedError("COORDINATOR_NOT_AVAILABLE", message);
  }
  throw new CodedError(
    "UNSUPPORTED_VERSION",
    `transactions need feature level ${LEVEL.transactions}, and the cluster is at ${featureLevel}; ` +
      "run `strata cluster upgrade finish`",
  );
}
