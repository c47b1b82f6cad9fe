import { CodedError } from "./coded-error.ts";

/**
 * Refuses a write whose message id another key has, which a cluster below feature level 11 cannot
 * store. Without an offset, the other record is in the same batch.
 */
export function idOfOtherKey(topic: string, offset: number | undefined): CodedError {
  const where = offset === undefined ? "in the same batch for" : `at offset ${offset} of`;
  const message =
    `another key has this message id, ${where} ${topic}; nothing was stored. ` +
    "Use another id until the cluster has reached feature level 11";
  return new CodedError("MESSAGE_ID_CONFLICT", message);
}
