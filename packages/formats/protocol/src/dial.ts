import {
  type ChannelCredentials,
  type ChannelOptions,
  type Client,
  credentials,
  makeGenericClientConstructor,
} from "@grpc/grpc-js";
import { type ServiceName, type Contract, serviceDefinition } from "./definitions.ts";
import type { ServiceClient } from "./method.ts";
import { type DialListener, WatchedCredentials } from "./watched-credentials.ts";

/** Address and options of a connection. */
interface DialOptions extends DialListener {
  /** "host:port". */
  readonly address: string;
  /** Default: no encryption. */
  readonly credentials?: ChannelCredentials;
  /** Overrides {@link CLIENT_CHANNEL_OPTIONS}. */
  readonly channelOptions?: ChannelOptions;
}

/** Interval of keepalive pings to a broker. */
const KEEPALIVE_MS = 10_000;
/** The largest message that a client sends or accepts. */
export const GRPC_MESSAGE_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Channel options for connections to brokers. Each replaces a default of grpc-js that does not fit.
 */
const CLIENT_CHANNEL_OPTIONS: ChannelOptions = {
  // Retries copy messages into a buffer and hide back-pressure. The client retries itself, where it
  // knows what is safe.
  "grpc.enable_retries": 0,
  "grpc.enable_channelz": 0,
  // HTTP/2's default of 64 KiB per round trip limits the throughput of a fetch.
  "grpc-node.flow_control_window": 8 * 1024 * 1024,
  "grpc.max_receive_message_length": GRPC_MESSAGE_BYTES_MAX,
  "grpc.max_send_message_length": GRPC_MESSAGE_BYTES_MAX,
  "grpc.keepalive_time_ms": KEEPALIVE_MS,
  "grpc.keepalive_permit_without_calls": 1,
  "grpc.initial_reconnect_backoff_ms": 50,
  "grpc.max_reconnect_backoff_ms": 1_000,
  // The name service knows the new address of a restarted broker immediately; by default grpc-js
  // asks only every 30 s.
  "grpc.dns_min_time_between_resolutions_ms": 1_000,
  // grpc-js would send even connections to 127.0.0.1 through the proxy in `http_proxy`. Connections
  // to brokers are direct, like those of producers.
  "grpc.enable_http_proxy": 0,
  // Each client gets its own connection, so that bulk data does not delay control messages.
  "grpc.use_local_subchannel_pool": 1,
  "grpc.service_config_disable_resolution": 1,
};

const constructors = new Map<ServiceName, ReturnType<typeof makeGenericClientConstructor>>();

/**
 * Creates a client for one service of a broker. It connects at the first call; call `close()` when
 * done.
 */
export function createServiceClient<Name extends ServiceName>(
  name: Name,
  options: DialOptions,
): ServiceClient<Contract[Name]> {
  let constructor = constructors.get(name);
  if (constructor === undefined) {
    constructor = makeGenericClientConstructor(serviceDefinition(name), name);
    constructors.set(name, constructor);
  }
  const plain = options.credentials ?? credentials.createInsecure();
  const isWatched = WatchedCredentials.canWrap(plain);
  const secrets = isWatched ? new WatchedCredentials(plain, KEEPALIVE_MS, options) : plain;
  const channelOptions = {
    ...CLIENT_CHANNEL_OPTIONS,
    // In effect no timeout: `WatchedCredentials` closes silent connections instead.
    ...(isWatched && { "grpc.keepalive_timeout_ms": 2 ** 31 - 1 }),
    ...options.channelOptions,
  };
  const client: Client = new constructor(options.address, secrets, channelOptions);
  // The constructor creates the methods from the definition that the service's type is generated
  // from.
  return client as ServiceClient<Contract[Name]>;
}
