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
