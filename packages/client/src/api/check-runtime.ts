import { CodedError, checkNodeVersion, SUBCODE } from "@stratalog/base";

/** Throws INVALID_CONFIG in a runtime in which the SDK cannot work. */
export function checkRuntime(): void {
  refuseWorkers();
  checkNodeVersion();
}

/**
 * In Cloudflare's workerd, every call would fail as if the brokers were down. The runtime is
 * recognised by its name, because it has stubs in place of the missing functions, and allows
 * generated code while a Worker starts.
 */
function refuseWorkers(): void {
  const { navigator } = globalThis as { navigator?: { userAgent?: unknown } };
  if (navigator?.userAgent !== "Cloudflare-Workers") return;
  throw new CodedError(
    "INVALID_CONFIG",
    "connect does not work in Cloudflare Workers: gRPC needs http2.connect and generated code, " +
      "and that runtime allows neither. Use the HTTP API instead: run `strata http`, and call it " +
      "with @stratalog/client/fetch",
    { details: { subcode: SUBCODE.unsupportedRuntime } },
  );
}
