import { CodedError } from "@stratalog/base";
import { LEVEL } from "@stratalog/metadata";
import { checkCurrent } from "../cluster/metadata-wait.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";

/** Throws below the level of transactions: earlier releases would take their topic for the groups'. */
export function checkTransactionsLevel(
  metadata: Pick<ClusterMetadata, "image" | "isCurrent">,
): void {
  const { featureLevel } = metadata.image;
  if (featureLevel >= LEVEL.transactions) return;
  checkCurrent(metadata);
  throw new CodedError(
    "UNSUPPORTED_VERSION",
    `transactions exist from feature level ${LEVEL.transactions} on, and the cluster is at ` +
      `${featureLevel}: run \`strata cluster upgrade finish\` first`,
  );
}
