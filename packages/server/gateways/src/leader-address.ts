import { brokerId, CodedError } from "@stratalog/base";
import type { BrokerRegistration, ClientListener, MetadataImage } from "@stratalog/metadata";

/** Address of a broker on a listener; undefined when it has no listener with this name. */
export function addressOn(
  broker: BrokerRegistration | undefined,
  listener: string,
): ClientListener | undefined {
  return broker?.clientListeners.find((candidate) => candidate.name === listener);
}

/**
 * Adds the leader's address on the client's listener to an error that names a leader. Returns other
 * errors unchanged.
 */
export function withLeaderAddress(error: unknown, image: MetadataImage, listener: string): unknown {
  if (!CodedError.is(error)) return error;
  const { leaderId } = error.details;
  if (typeof leaderId !== "number") return error;
  const address = addressOn(image.brokers.get(brokerId(leaderId)), listener);
  if (address === undefined) return error;
  const details = { ...error.details, leaderHost: address.host, leaderPort: address.port };
  return new CodedError(error.code, error.message, { details, cause: error });
}

/** How many hints a call follows. The first one may be an election old. */
export const HINTS_MAX = 2;

/** The broker to which a refusal points. Both codes mean that the call had no effect. */
export function hintedBroker(error: unknown): number | undefined {
  if (!CodedError.is(error) || error.outcomeUnknown) return undefined;
  if (error.code !== "NOT_LEADER" && error.code !== "NOT_COORDINATOR") return undefined;
  const { leaderId } = error.details;
  return typeof leaderId === "number" ? leaderId : undefined;
}
