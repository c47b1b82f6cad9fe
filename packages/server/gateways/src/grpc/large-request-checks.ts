import { NEEDS, type Operation } from "@stratalog/access";
import { present } from "@stratalog/base";
import {
  invalidRequest,
  type ServiceName,
  SMALL_REQUEST_BYTES,
  serviceDefinition,
  toCallStatus,
} from "@stratalog/protocol";
import { type CallEnvironment, failure } from "./call-environment.ts";
import type { ConnectionPrincipals } from "./connection-principals.ts";
import type { LargeRequestCheck } from "./guarded-calls.ts";
import { METHOD_OPERATIONS } from "./methods/method-operations.ts";

/** Logins, health, reflection and call streams are open to everyone, and need no large requests. */
const refuseAlways: LargeRequestCheck = () => {
  const message = `a request of this method may have at most ${SMALL_REQUEST_BYTES} bytes`;
  return Promise.resolve(toCallStatus(invalidRequest(message)));
};

/** Says for the path of each method who may send it more than a small request. */
export function largeRequestChecks(
  environment: CallEnvironment,
  principals: ConnectionPrincipals,
): (path: string) => LargeRequestCheck | undefined {
  const refuseStranger = (path: string, operation: Operation): LargeRequestCheck => {
    return async (metadata) => {
      try {
        const principal = await principals.withToken({ metadata });
        environment.services.access.refuseStranger(principal, operation);
        return undefined;
      } catch (error) {
        const { reason, code } = failure(environment, path, error);
        environment.metrics.answered(path, code, 0);
        return toCallStatus(reason);
      }
    };
  };
  const checks = new Map<string, LargeRequestCheck | undefined>();
  for (const service of Object.keys(METHOD_OPERATIONS) as ServiceName[]) {
    const operations: Readonly<Record<string, Operation>> = METHOD_OPERATIONS[service];
    for (const { path, originalName, requestStream } of Object.values(serviceDefinition(service))) {
      const operation = present(operations[originalName ?? ""], "each method has an operation");
      if (NEEDS[operation].isPublic) continue;
      // A stream is not read at all until its caller is admitted.
      checks.set(path, requestStream ? undefined : refuseStranger(path, operation));
    }
  }
  return (path) => (checks.has(path) ? checks.get(path) : refuseAlways);
}
