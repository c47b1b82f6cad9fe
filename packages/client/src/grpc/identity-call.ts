import { backgroundTimers, CodedError } from "@stratalog/base";
import {
  type GetMetadataRequest,
  type GetMetadataResponse,
  type Input,
  messageCodec,
  PROTOBUF_PACKAGE,
} from "@stratalog/protocol";
import type { CallLimits } from "../ports/transport.ts";
import { Scope } from "../runtime/scope.ts";
import { BulkChannel, type BulkChannelOptions } from "./bulk-channel.ts";
import type { BulkMethod } from "./bulk-methods.ts";
import { singleCall } from "./single-call.ts";

const requests = messageCodec<GetMetadataRequest>("GetMetadataRequest");
const responses = messageCodec<GetMetadataResponse>("GetMetadataResponse");

const GET_METADATA: BulkMethod<Input<GetMetadataRequest>, GetMetadataResponse> = {
  path: `/${PROTOBUF_PACKAGE}.MetadataService/GetMetadata`,
  isWrite: false,
  openedBy: undefined,
  idleMs: 0,
  isBackground: true,
  encode: (request) => [requests.encode(request)],
  decode: (message) => responses.decode(message),
};

/**
 * Asks a broker for its ids, on a socket that ends with the call or the scope. The gRPC library
 * cannot give up a dial, so an address that drops packets would keep the process running for
 * minutes.
 */
export async function callIdentity(
  options: Pick<BulkChannelOptions, "address" | "logger" | "tls" | "explainHangUp" | "guard">,
  limits: CallLimits & { readonly token?: string },
  parent: Scope,
): Promise<GetMetadataResponse> {
  const { address, logger, tls, explainHangUp, guard = {} } = options;
  parent.check(limits.signal);
  const timers = backgroundTimers;
  const scope = new Scope(`connection to ${address}`, timers, parent);
  const channel = new BulkChannel(GET_METADATA, {
    address,
    logger,
    tls,
    explainHangUp,
    guard,
    timers,
  });
  try {
    return await singleCall(channel, { identityOnly: true }, limits, scope);
  } catch (error) {
    throw CodedError.is(error) ? failureOf(error) : error;
  } finally {
    scope.close();
    channel.close();
  }
}

/** A port that hangs up, as a forward to a stopped broker does, is no sign of overload. */
function failureOf(error: CodedError): CodedError {
  const { code, message, details, cause } = error;
  if (code !== "REQUEST_TIMED_OUT" || cause === undefined) return error;
  return new CodedError("BROKER_NOT_AVAILABLE", message, { details, cause });
}
