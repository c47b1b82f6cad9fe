import type { ServiceName } from "@stratalog/protocol";
import type { ConnectionGuard } from "./checkable-connection.ts";
import type {
  CallLimits,
  Connection,
  MethodRequest,
  MethodResponse,
  OutgoingStream,
  StreamListener,
  StreamName,
  UnaryName,
} from "./transport.ts";

/** A connection whose calls and streams can carry a bearer token. */
export interface TokenConnection extends Connection {
  call<S extends ServiceName, M extends UnaryName<S>>(
    service: S,
    method: M,
    request: MethodRequest<S, M>,
    options: CallLimits & { readonly token?: string },
  ): Promise<MethodResponse<S, M>>;
  open<S extends ServiceName, M extends StreamName<S>>(
    service: S,
    method: M,
    listener: StreamListener<MethodResponse<S, M>>,
    token?: string,
  ): OutgoingStream<MethodRequest<S, M>>;
}

/** Makes such connections. No two of them share a socket. */
export interface TokenTransport {
  connect(address: string, guard?: Partial<ConnectionGuard>): TokenConnection;
}
