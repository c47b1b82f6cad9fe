import { CodedError } from "@stratalog/base";

const ACCESS_CODES = new Set(["ACCESS_DENIED", "AUTHENTICATION_FAILED", "CLUSTER_ID_MISMATCH"]);

/**
 * Whether the brokers refuse the user or its rights, or belong to another cluster. No retry and no
 * other broker changes that.
 */
export function isAccessError(error: unknown): boolean {
  return CodedError.is(error) && ACCESS_CODES.has(error.code);
}
