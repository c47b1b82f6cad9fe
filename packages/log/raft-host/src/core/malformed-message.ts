/**
 * A peer sent bytes that are not a message of the protocol. The connection's owner closes it; no
 * part of the message took effect.
 */
export class MalformedMessageError extends Error {
  override readonly name = "MalformedMessageError";
}

/**
 * The error for a message that only a later release reads. Brokers send a new kind of message only
 * once the cluster has recorded that all of them read it. So this error means that a broker runs a
 * different release than recorded.
 */
export function laterMessage(what: string): MalformedMessageError {
  const message = `${what} of a later release: start this broker with the release of the other one`;
  return new MalformedMessageError(message);
}
