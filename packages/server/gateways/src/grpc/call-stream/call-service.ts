import type { handleBidiStreamingCall } from "@grpc/grpc-js";
import {
  type CallService,
  type CallsRequest,
  type CallsResponse,
  type Input,
  invalidRequest,
  isStreamed,
  type ServiceName,
  serverDefinition,
} from "@stratalog/protocol";
import { bidi } from "../bidi.ts";
import type { CallEnvironment } from "../call-environment.ts";
import type { ConnectionPrincipals } from "../connection-principals.ts";
import { type ContractMethods, mapMethods } from "../methods/contract-methods.ts";
import type { Serve } from "../methods/method.ts";
import { CallSession, type CallStreamLimits, type StreamedMethod } from "./call-session.ts";

/**
 * The handlers of stratalog.v1.CallService. Like a connection, its stream needs no user: each call
 * on it is authenticated and admitted by itself.
 */
export function callService(
  environment: CallEnvironment,
  principals: ConnectionPrincipals,
  contract: ContractMethods,
  limits: CallStreamLimits,
): Record<keyof CallService, handleBidiStreamingCall<Buffer, Input<CallsResponse>>> {
  const methods = new Map(streamedMethods(contract));
  // Further streams would multiply the calls that one connection may have in flight.
  const connections = new Set<object | undefined>();
  return {
    calls: (call) => {
      const serve: Serve<CallsRequest, CallsResponse> = (open) => {
        const { connection } = environment.guards.of(call.metadata);
        if (connections.has(connection)) throw invalidRequest("this connection has a call stream");
        connections.add(connection);
        return new CallSession(environment, open, {
          methods,
          limits,
          identify: (authorization) => principals.withHeader(call, authorization),
          onClose: () => connections.delete(connection),
        });
      };
      bidi(environment, principals.withoutToken, serve)(call);
    },
  };
}

function* streamedMethods(contract: ContractMethods): Iterable<[path: string, StreamedMethod]> {
  const byService = mapMethods(contract, (method) => method);
  for (const service of Object.keys(byService) as ServiceName[]) {
    for (const definition of Object.values(serverDefinition(service))) {
      const name = definition.originalName ?? "";
      const method = byService[service][name];
      if (method?.kind !== "unary" || !isStreamed(service, name)) continue;
      yield [definition.path, { definition, answer: method.answer }];
    }
  }
}
