import { CodedError } from "@stratalog/base";
import type { MethodResponse } from "../ports/transport.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { TakenChange } from "./admin-call.ts";
import type { AdminCallOptions, DrainDescription } from "./admin-types.ts";
import { askBroker, type BrokerTarget } from "./ask-broker.ts";
import { warnUnlessAllowed } from "./own-permissions.ts";

const DURATION_MS_MAX = 24 * 60 * 60 * 1_000;

/** Asks a broker whether it is drained, and what it still leads. */
export async function describeDrain(
  cluster: Cluster,
  brokerId: number,
  { signal }: AdminCallOptions,
): Promise<DrainDescription> {
  return await askForDrain(cluster, { brokerId, signal }, "describeDrain", { brokerId });
}

/**
 * Drains a broker: keeps all leaderships away from it for `durationMs`. A duration of 0 ends the
 * drain. A dry run describes the broker as it is.
 */
export async function changeDrain(
  cluster: Cluster,
  { brokerId, durationMs }: { readonly brokerId: number; readonly durationMs: number },
  { signal, isDryRun }: TakenChange<unknown>,
): Promise<DrainDescription> {
  const target = { brokerId, signal };
  const request = { brokerId, durationMs };
  if (!isDryRun) return await askForDrain(cluster, target, "changeDrain", request);
  await warnUnlessAllowed(cluster, [{ operation: "manageCluster" }], signal);
  if (!(durationMs >= 0 && durationMs <= DURATION_MS_MAX)) {
    const message = `durationMs must be from 0 to ${DURATION_MS_MAX}`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  return await askForDrain(cluster, target, "describeDrain", { brokerId });
}

async function askForDrain(
  cluster: Cluster,
  target: BrokerTarget,
  method: "describeDrain" | "changeDrain",
  request: { readonly brokerId: number },
): Promise<DrainDescription> {
  const { drain } = await askBroker(cluster, target, (broker, limits) =>
    broker.call("AdminService", method, request, limits),
  );
  return descriptionOf(target.brokerId, drain);
}

function descriptionOf(
  brokerId: number,
  drain: MethodResponse<"AdminService", "describeDrain">["drain"],
): DrainDescription {
  if (drain === null) throw new CodedError("INTERNAL", "the broker's response has no drain");
  const { untilMs, leaderCount, stuckCount, stuck } = drain;
  return { brokerId, untilMs, leaderCount, stuckCount, stuck };
}
