export type { ClientPort } from "./client-port.ts";
export type { CallTarget } from "./console/call-target.ts";
export { ConsoleRelay } from "./console/console-relay.ts";
export { ConsoleSite } from "./console/console-site.ts";
export type { CallMetrics } from "./grpc/call-environment.ts";
export { bindListener } from "./sockets/bind-listener.ts";
export { clientAddress } from "./sockets/client-address.ts";
export { followCertificates, type ListenerTls, tlsServerOptions } from "./sockets/listener-tls.ts";
export { logRefusedConnection } from "./sockets/refused-connection.ts";
export { CallMemory } from "./sockets/call-memory.ts";
export { pemCertificates } from "./sockets/pem-certificates.ts";
export { LISTENER_LIMITS, type ListenerLimits } from "./grpc/grpc-listener.ts";
export { createGrpcPort, type GrpcPortOptions } from "./grpc/grpc-port.ts";
export type { RelayTunnels } from "./grpc/relay/relay-tunnels.ts";
export { serveTunnels } from "./grpc/relay/serve-tunnels.ts";
export { foreignHostIn } from "./http/foreign-host.ts";
export {
  headBytesOf,
  HttpConnections,
  type FaultAnswer,
  type RequestFault,
} from "./http/http-connections.ts";
export { HttpAuthenticator, type PageReader } from "./http/http-authenticator.ts";
export {
  HttpListener,
  type HttpListenerOptions,
  type Page,
  type Pages,
  plain,
  type Site,
} from "./http/http-listener.ts";
export { ACL_ANY } from "./kafka/access/acl-codes.ts";
export { refusedAcls } from "./kafka/access/refused-acls.ts";
export { KAFKA_NAMES } from "./kafka/admin/broker-settings.ts";
export {
  KafkaPort,
  type KafkaPortMetrics,
  type KafkaPortOptions,
} from "./kafka/kafka-port.ts";
