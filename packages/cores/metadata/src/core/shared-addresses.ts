import type { BrokerId } from "@stratalog/base";
import type { MetadataImage } from "./image.ts";

/**
 * A warning for each address that several brokers advertise to clients. Fenced brokers are left
 * out, because a successor may take over the address of a broker that is gone.
 */
export function sharedAddressWarnings({ brokers }: Pick<MetadataImage, "brokers">): string[] {
  const uses = new Map<string, { address: string; name: string; ids: Set<BrokerId> }>();
  // The order makes all brokers word a warning alike, so that a client can drop the repetitions.
  const sorted = [...brokers.values()].toSorted((a, b) => a.brokerId - b.brokerId);
  for (const { brokerId, clientListeners, isFenced } of sorted) {
    if (isFenced) continue;
    for (const { name, host, port } of clientListeners) {
      const address = host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
      const key = address.toLowerCase();
      const use = uses.getOrInsertComputed(key, () => ({ address, name, ids: new Set() }));
      use.ids.add(brokerId);
    }
  }
  return [...uses.values()]
    .filter(({ ids }) => ids.size > 1)
    .map(
      ({ address, name, ids }) =>
        `brokers ${[...ids].join(", ")} advertise the same address ${address}, which works only ` +
        "for clients whose calls are relayed: for Kafka's clients, give each its own " +
        `listeners.${name}.advertised.host or listeners.${name}.advertised.port`,
    );
}
