import type { PeerHub } from "@stratalog/raft-host";
import type { AccessHost, ClusterMetadata } from "@stratalog/services";
import type { BrokerConfig } from "../config/broker-config.ts";
import { isLoopback } from "../config/listener-config.ts";
import type { Environment } from "../environment.ts";
import { spreadMetadata } from "./spread-metadata.ts";

/** What the services' access control gets from this broker. Called by `ClientPorts`. */
export function accessHost(parts: {
  readonly environment: Environment;
  readonly config: BrokerConfig;
  readonly hub: PeerHub;
  readonly metadata: ClusterMetadata;
}): AccessHost {
  const { environment, config, hub, metadata } = parts;
  return {
    logger: environment.logger.child({ part: "access" }),
    time: environment.steadyTime,
    issuer: config.access.oauth && environment.openTokenIssuer(config.access.oauth),
    peerPortWeakness: () => {
      const { host, tls } = config.listeners.peer;
      if (isLoopback(host) || tls?.clientAuth === "required") return undefined;
      return "the peer port asks for no certificate, so any client could pose as a broker";
    },
    spreadMetadata: () => spreadMetadata(hub.calls, hub.peersUp().keys(), metadata.appliedIndex),
  };
}
