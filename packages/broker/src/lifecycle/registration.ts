import { brokerId, type ClusterId, type DirectoryId } from "@stratalog/base";
import type { RegistrationFields } from "@stratalog/controller";
import { advertised } from "../config/listener-config.ts";
import type { BrokerDependencies } from "./broker-dependencies.ts";
import { advertisedListeners, type OpenClientPorts } from "./client-port.ts";

/** The registration of this broker, complete once its ports are bound. */
export function registrationOf(
  { config, environment, storage, peers }: BrokerDependencies,
  clusterId: ClusterId,
  ports: OpenClientPorts & { readonly peer: number },
): RegistrationFields {
  return {
    clusterId,
    brokerId: brokerId(config.nodeId),
    // The value comes from the directory's own meta file, which created it.
    directoryId: storage.directory.identity.directoryId as DirectoryId,
    incarnation: peers.incarnation,
    ...(config.rack === undefined ? {} : { rack: config.rack }),
    ...(config.machine === undefined ? {} : { machine: config.machine }),
    clientListeners: advertisedListeners(config.listeners, ports),
    peerAddress: advertised(config.listeners.peer, ports.peer),
    featureLevels: environment.featureLevels,
  };
}
