import { CodedError, SUBCODE } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";

/** The broker that a call is about, and which alone can answer it. */
export interface BrokerTarget {
  readonly brokerId: number;
  readonly signal: AbortSignal | undefined;
}

type Send<Answer> = (
  broker: NonNullable<ReturnType<Cluster["broker"]>>,
  limits: { readonly timeoutMs: number; readonly signal: AbortSignal | undefined },
) => Promise<Answer>;

/** Asks one broker, without a retry. The errors name that broker. */
export async function askBroker<Answer>(
  cluster: Cluster,
  { brokerId, signal }: BrokerTarget,
  send: Send<Answer>,
): Promise<Answer> {
  await cluster.refresh([], signal);
  const connection = cluster.broker(brokerId);
  if (connection === undefined) {
    const message = `the cluster has no broker ${brokerId} that serves clients`;
    throw new CodedError("INVALID_REQUEST", message, { details: { isMissing: true } });
  }
  try {
    return await send(connection, { timeoutMs: cluster.options.requestTimeoutMs, signal });
  } catch (error) {
    throw brokerFailure(brokerId, CodedError.from(error));
  }
}

function brokerFailure(brokerId: number, cause: CodedError): CodedError {
  if (cause.code !== "BROKER_NOT_AVAILABLE") return cause;
  const message = `broker ${brokerId} does not answer: ${cause.message}`;
  const subcode = cause.details["subcode"] ?? SUBCODE.silentBroker;
  return new CodedError(cause.code, message, { cause, details: { subcode } });
}
