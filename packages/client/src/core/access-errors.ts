import { CodedError } from "@stratalog/base";

/** Whether the cluster refuses the user or its rights. No retry and no other broker changes that. */
export function isAccessError(error: unknown): boolean {
  return CodedError.is(error) && ["ACCESS_DENIED", "AUTHENTICATION_FAILED"].includes(error.code);
}

/** Whether a broker lacks the called method. The gRPC library reports that, so it has a cause. */
export function isUnknownMethod({ code, cause }: CodedError): boolean {
  return code === "UNSUPPORTED_VERSION" && cause !== undefined;
}
