/**
 * Replaces a request that is not a valid message. grpc-js would end the call with INTERNAL and
 * without our error code; as a value the request reaches the service, which answers
 * INVALID_REQUEST.
 */
export class Malformed {
  /** The decoder's message. */
  readonly reason: string;

  constructor(reason: string) {
    this.reason = reason;
  }
}
