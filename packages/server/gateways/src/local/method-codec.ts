import {
  fromWireError,
  messageCodec,
  type ServiceName,
  serviceDefinition,
  toWireError,
  type WireError,
} from "@stratalog/protocol";
import { CodedError } from "@stratalog/base";

/** Passes a method's messages through the wire format: encodes each, then decodes it again. */
export interface MethodCodec {
  requestThrough(message: unknown): unknown;
  responseThrough(message: unknown): unknown;
}

const errorCodec = messageCodec<WireError>("Error");

/**
 * The codec of a method. A message is encoded and decoded, so that defaults, views and lost
 * precision are the same as over a socket. Undefined for an unknown name.
 */
export function methodCodec(service: ServiceName, name: string): MethodCodec | undefined {
  const methods = Object.values(serviceDefinition(service));
  const method = methods.find((candidate) => candidate.originalName === name);
  if (method === undefined) return undefined;
  return {
    requestThrough: (message) => method.requestDeserialize(method.requestSerialize(message)),
    responseThrough: (message) => method.responseDeserialize(method.responseSerialize(message)),
  };
}

/** Encodes and decodes an error, as over a socket. */
export function errorThrough(error: unknown): CodedError {
  return fromWireError(errorCodec.decode(errorCodec.encode(toWireError(error))));
}

/** The error for an unknown method. */
export function unknownMethod(service: string, name: string): CodedError {
  return new CodedError("UNSUPPORTED_VERSION", `there is no method ${service}.${name}`);
}
