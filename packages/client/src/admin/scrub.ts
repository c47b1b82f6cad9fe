import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { isAccessError } from "../connection/core/access-errors.ts";
import type { MethodResponse } from "../ports/transport.ts";
import type { BrokerDescription } from "./admin-types.ts";
import { splitAddress } from "./replication.ts";
import type { BrokerScrub, ScrubDescription, ScrubOptions, ScrubPass } from "./scrub-types.ts";

type Method = "describeScrub" | "startScrub";
type WireScrub = NonNullable<MethodResponse<"AdminService", Method>["scrub"]>;
type Silence = ScrubDescription["silentBrokers"][number];

const DESCRIBE_TIMEOUT_MS = 2_000;

/** Calls the chosen brokers at the same time. A broker without an answer does not fail the call. */
export async function askScrubs(
  cluster: Cluster,
  method: Method,
  known: readonly BrokerDescription[],
  { brokers: ids, signal }: ScrubOptions,
): Promise<ScrubDescription> {
  if (ids?.length === 0) {
    const message = "brokers is empty: name at least one, or leave the option out for all";
    throw new CodedError("INVALID_REQUEST", message);
  }
  const unknown = ids?.find((id) => !known.some(({ brokerId }) => brokerId === id));
  if (unknown !== undefined) {
    throw new CodedError("UNKNOWN_BROKER", `the cluster has no broker ${unknown}`);
  }
  const chosen = known.filter(({ brokerId }) => ids?.includes(brokerId) ?? true);
  const answers = await Promise.all(chosen.map((broker) => ask(cluster, method, broker, signal)));
  return {
    brokers: answers.flatMap((answer) => ("reason" in answer ? [] : answer)),
    silentBrokers: answers.flatMap((answer) => ("reason" in answer ? answer : [])),
  };
}

async function ask(
  cluster: Cluster,
  method: Method,
  { brokerId, address }: BrokerDescription,
  signal: AbortSignal | undefined,
): Promise<BrokerScrub | Silence> {
  try {
    const { host, port } = splitAddress(address);
    const connection = cluster.brokerAt(brokerId, host, port);
    // A slow broker still starts its pass, and the caller does not follow a silent one.
    const timeoutMs =
      method === "startScrub" ? cluster.options.requestTimeoutMs : DESCRIBE_TIMEOUT_MS;
    const { scrub } = await connection.call("AdminService", method, {}, { timeoutMs, signal });
    if (scrub?.brokerId === brokerId) return descriptionOf(scrub);
    return { brokerId, reason: `another broker answers at ${address}` };
  } catch (error) {
    cluster.scope.check(signal);
    if (isAccessError(error)) throw error;
    return { brokerId, reason: CodedError.from(error).message };
  }
}

function descriptionOf(scrub: WireScrub): BrokerScrub {
  return {
    brokerId: scrub.brokerId,
    isEnabled: scrub.enabled,
    runningPass: passOf(scrub.runningPass),
    lastPass: passOf(scrub.lastPass),
    passCount: scrub.passCount,
    nextPassInMs: scrub.nextPassInMs,
    isOverdue: scrub.overdue,
    repaired: scrub.repaired,
    damaged: scrub.damaged,
    damagedCount: scrub.damagedCount,
  };
}

function passOf(pass: WireScrub["lastPass"]): ScrubPass | undefined {
  if (pass === null) return undefined;
  const { startedAtMs, endedAtMs, verifiedBytes, totalBytes } = pass;
  const { repairedRangeCount, rebuiltIndexCount, unverifiedReplicaCount } = pass;
  const counts = { repairedRangeCount, rebuiltIndexCount, unverifiedReplicaCount };
  return { startedAtMs, endedAtMs, verifiedBytes, totalBytes, ...counts };
}
