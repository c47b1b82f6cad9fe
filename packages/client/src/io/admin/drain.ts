import { CodedError, SUBCODE } from "@stratalog/base";
import type { MethodResponse } from "../../ports/transport.ts";
import type { Cluster } from "../cluster.ts";
import type { AdminCallOptions, DrainDescription } from "./admin-types.ts";

/** Asks a broker whether it is drained, and what it still leads. */
export async function describeDrain(
  cluster: Cluster,
  brokerId: number,
  options: AdminCallOptions,
): Promise<DrainDescription> {
  return await callBroker(cluster, { brokerId, ...options }, "describeDrain", { brokerId });
}

/**
 * Drains a broker: keeps all leaderships away from it for `durationMs`. A duration of 0 ends the
 * drain.
 */
export async function changeDrain(
  cluster: Cluster,
  { brokerId, durationMs }: { readonly brokerId: number; readonly durationMs: number },
  options: AdminCallOptions,
): Promise<DrainDescription> {
  const request = { brokerId, durationMs };
  return await callBroker(cluster, { brokerId, ...options }, "changeDrain", request);
}

async function callBroker(
  cluster: Cluster,
  { brokerId, signal }: AdminCallOptions & { readonly brokerId: number },
  method: "describeDrain" | "changeDrain",
  request: { readonly brokerId: number },
): Promise<DrainDescription> {
  await cluster.refresh([], signal);
  const connection = cluster.broker(brokerId);
  if (connection === undefined) {
    const message = `the cluster has no broker ${brokerId} that serves clients`;
    throw new CodedError("INVALID_REQUEST", message, { details: { isMissing: true } });
  }
  const limits = { timeoutMs: cluster.options.requestTimeoutMs, signal };
  try {
    const { drain } = await connection.call("AdminService", method, request, limits);
    return descriptionOf(brokerId, drain);
  } catch (error) {
    throw brokerFailure(brokerId, CodedError.from(error));
  }
}

function brokerFailure(brokerId: number, cause: CodedError): CodedError {
  if (cause.code === "UNSUPPORTED_VERSION") {
    const message =
      `broker ${brokerId} runs an older release, which cannot be drained; it hands its ` +
      "leaderships over when it is stopped";
    return new CodedError(cause.code, message, { cause });
  }
  if (cause.code !== "BROKER_NOT_AVAILABLE") return cause;
  const message = `broker ${brokerId} does not answer: ${cause.message}`;
  const subcode = cause.details["subcode"] ?? SUBCODE.silentBroker;
  return new CodedError(cause.code, message, { cause, details: { subcode } });
}

function descriptionOf(
  brokerId: number,
  drain: MethodResponse<"AdminService", "describeDrain">["drain"],
): DrainDescription {
  if (drain === null) throw new CodedError("INTERNAL", "the broker's answer has no drain");
  const { untilMs, leaderCount, stuckCount, stuck } = drain;
  return { brokerId, untilMs, leaderCount, stuckCount, stuck };
}
