import { CodedError } from "@stratalog/base";

const ACCESS_CODES = new Set(["ACCESS_DENIED", "AUTHENTICATION_FAILED", "CLUSTER_ID_MISMATCH"]);

/**
 * Whether the brokers refuse the user or its rights, or belong to another cluster. No retry and no
 * other broker changes that.
 */
export function isAccessError(error: unknown): boolean {
  return CodedError.is(error) && ACCESS_CODES.has(error.code);
}

/** Whether a broker lacks the called method. The gRPC library reports that, so it has a cause. */
export function isUnknownMethod({ code, cause }: CodedError): boolean {
  return code === "UNSUPPORTED_VERSION" && cause !== undefined;
}
