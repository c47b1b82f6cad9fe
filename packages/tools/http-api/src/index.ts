export { GATEWAY_LIMITS, GATEWAY_PORT } from "./core/limits.ts";
export { type HttpGateway, type HttpGatewayOptions, startHttpGateway } from "./io/http-gateway.ts";
