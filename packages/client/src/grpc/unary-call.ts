import { Metadata, type MethodDefinition } from "@grpc/grpc-js";
import { CodedError, present } from "@stratalog/base";
import {
  BROKER_HEADER,
  CLUSTER_HEADER,
  type ServiceName,
  serviceDefinition,
} from "@stratalog/protocol";
import type { ConnectionGuard } from "../ports/checkable-connection.ts";
import type { MethodResponse, UnaryName } from "../ports/transport.ts";

/** The path and the codecs of a method. */
export function definitionOf<S extends ServiceName, M extends UnaryName<S>>(
  service: S,
  method: M,
): MethodDefinition<unknown, MethodResponse<S, M>> {
  // The port's types are generated from this definition, whose names begin with a capital.
  const name = String(method).replace(/^./, (first) => first.toUpperCase());
  return present(serviceDefinition(service)[name], "the definition of a method");
}

/** The headers of a call. */
export function metadataOf(
  token: string | undefined,
  { clusterId, brokerId }: Partial<ConnectionGuard>,
): Metadata {
  const metadata = new Metadata();
  if (token !== undefined) metadata.set("authorization", `Bearer ${token}`);
  if (clusterId !== undefined) metadata.set(CLUSTER_HEADER, clusterId);
  if (brokerId !== undefined) metadata.set(BROKER_HEADER, String(brokerId));
  return metadata;
}

/**
 * Turns a broken connection into REQUEST_TIMED_OUT, because the call may have taken effect. Only
 * errors of grpc-js itself have a `cause`; a broker's errors pass unchanged.
 */
export function transportError(address: string, error: CodedError): CodedError {
  const isBroken = error.code === "ABORTED" || error.code === "INTERNAL";
  if (error.cause === undefined || !isBroken) return error;
  return new CodedError("REQUEST_TIMED_OUT", `${address}: ${error.message}`, {
    cause: error.cause,
  });
}
