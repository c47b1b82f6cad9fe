import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import { NEEDS } from "@stratalog/access";
import type { ServiceName } from "@stratalog/protocol";
import { bidi } from "./bidi.ts";
import type { CallEnvironment } from "./call-environment.ts";
import { ConnectionPrincipals } from "./connection-principals.ts";
import { type ContractMethods, mapMethods } from "./methods/contract-methods.ts";
import { unary } from "./unary.ts";

/** Handlers by service. */
export type ServiceImplementations = Readonly<Record<ServiceName, UntypedServiceImplementation>>;

/** Handlers for grpc-js of all methods. */
export function bindMethods(
  environment: CallEnvironment,
  methods: ContractMethods,
): ServiceImplementations {
  const principals = new ConnectionPrincipals(environment);
  return mapMethods(methods, (method, operation) => {
    const identify = NEEDS[operation].isPublic ? principals.withoutToken : principals.withToken;
    return method.kind === "unary"
      ? unary(environment, identify, method.answer)
      : bidi(environment, identify, method.serve);
  });
}
