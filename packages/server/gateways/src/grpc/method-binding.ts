import { getHeapStatistics } from "node:v8";
import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import { NEEDS } from "@stratalog/access";
import { ByteBudget } from "@stratalog/base";
import type { WireServiceName } from "@stratalog/protocol";
import { bidi } from "./bidi.ts";
import type { CallEnvironment } from "./call-environment.ts";
import { callService } from "./call-stream/call-service.ts";
import type { CallStreamLimits } from "./call-stream/call-session.ts";
import type { ConnectionPrincipals } from "./connection-principals.ts";
import { type ContractMethods, mapMethods } from "./methods/contract-methods.ts";
import type { Relay } from "./relay/relay.ts";
import { unary } from "./unary.ts";

/** Memory for the large unary requests of one listener that are not answered yet. */
const REQUEST_BYTES_MAX = 256 * 1024 * 1024;
/** The share of the heap for the objects that those requests were decoded to. */
const DECODED_HEAP_SHARE = 1 / 3;

/** Handlers by service. */
export type ServiceImplementations = Readonly<
  Record<WireServiceName, UntypedServiceImplementation>
>;

interface BindingDependencies {
  readonly relay: Relay;
  readonly principals: ConnectionPrincipals;
  readonly limits: CallStreamLimits;
}

/** Handlers for grpc-js of all methods. */
export function bindMethods(
  environment: CallEnvironment,
  methods: ContractMethods,
  { relay, principals, limits }: BindingDependencies,
): ServiceImplementations {
  const requestMemory = new ByteBudget(REQUEST_BYTES_MAX);
  const heap = new ByteBudget(Math.floor(getHeapStatistics().heap_size_limit * DECODED_HEAP_SHARE));
  const bound = mapMethods(methods, (method, operation) => {
    const identify = NEEDS[operation].isPublic ? principals.withoutToken : principals.withToken;
    return method.kind === "unary"
      ? unary(environment, method, { identify, requestMemory, heap, relay })
      : bidi(environment, identify, method.serve);
  });
  return { ...bound, CallService: callService(environment, principals, methods, limits) };
}
