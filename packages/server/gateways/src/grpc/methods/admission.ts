import type { Operation } from "@stratalog/access";
import { CodedError } from "@stratalog/base";
import type { Services } from "@stratalog/services";
import { asksForIdentity, identityResponse } from "./cluster-identity.ts";
import {
  type Answer,
  type AnyMethod,
  type MethodEnvironment,
  type Serve,
  stream,
} from "./method.ts";

/**
 * Puts the checks that all transports share in front of a method: the caller's login and quotas.
 * Rights on names are left to the services.
 */
export function withAdmission(
  environment: MethodEnvironment,
  operation: Operation,
  method: AnyMethod,
): AnyMethod {
  return method.kind === "unary"
    ? { ...method, answer: admitCall(environment, operation, method.answer) }
    : stream(admitStream(environment.services, operation, method.serve));
}

function admitCall(
  environment: MethodEnvironment,
  operation: Operation,
  answer: Answer<unknown, unknown>,
): Answer<unknown, unknown> {
  const { access, quotas } = environment.services;
  return (request, call) => {
    if (asksForIdentity(request)) return identityResponse(environment);
    access.admit(call.principal, operation);
    return quotas.run(call, operation, (leftMs) => answer(request, { ...call, timeoutMs: leftMs }));
  };
}

/** A stream ends with its login. Its session slows it while the user is over a quota. */
function admitStream(
  { access, quotas }: Services,
  operation: Operation,
  serve: Serve<unknown, unknown>,
): Serve<unknown, unknown> {
  return (open) => {
    access.admit(open.principal, operation);
    quotas.chargeRequest(open.principal, operation);
    const handler = serve(open);
    const stopWatching = access.watch(open.principal, {
      onRevoked: (error) => open.fail(error),
      // The error is retriable, so that the client opens another stream with its next token.
      onExpired: () => open.drain(new CodedError("BROKER_NOT_AVAILABLE", "the token has expired")),
    });
    return {
      onMessage: (request) => handler.onMessage(request),
      onWritable: () => handler.onWritable(),
      onEnd: () => handler.onEnd(),
      onClose: () => {
        stopWatching();
        handler.onClose();
      },
    };
  };
}
