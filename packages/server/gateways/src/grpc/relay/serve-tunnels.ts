import { decodeJson, encodeJson } from "@stratalog/base";
import type { ClientPort } from "../../client-port.ts";
import type { RelayTunnels } from "./relay-tunnels.ts";
import { relayedClientShape } from "./relayed-client.ts";

/** Hands each tunnel that another broker opens to the listener that is named like the entry's. */
export function serveTunnels(tunnels: RelayTunnels, ports: ReadonlyMap<string, ClientPort>): void {
  tunnels.serve((json) => {
    const client = decodeJson(encodeJson(json ?? null), relayedClientShape);
    if (!client.ok) return `the description of the client is malformed: ${client.reason}`;
    const { listener } = client.value;
    return ports.get(listener)?.admitRelayed?.(client.value) ?? `it has no listener ${listener}`;
  });
}
