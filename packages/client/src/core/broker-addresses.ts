import { CodedError } from "@stratalog/base";

/** A host name, an IPv4 address, or an IPv6 address in brackets; then the port. */
const ADDRESS = /^(?:[^\s:/?#@,[\]]+|\[[\da-f:.]+(?:%[^\s\]]+)?\]):(\d{1,5})$/i;
const PORT_MAX = 65_535;

/**
 * The addresses of some brokers, each once. One text may hold several, separated by commas, as on
 * the command line. Throws INVALID_CONFIG for a malformed address, which would otherwise look like
 * a cluster that is down.
 */
export function brokerAddresses(brokers: readonly string[]): readonly string[] {
  const addresses = brokers
    .flatMap((text) => text.split(","))
    .map((address) => address.trim())
    .filter((address) => address !== "");
  if (addresses.length === 0) {
    throw new CodedError("INVALID_CONFIG", 'brokers is empty: name at least one, "host:port"');
  }
  for (const address of addresses) {
    const port = Number(ADDRESS.exec(address)?.[1]);
    if (port >= 1 && port <= PORT_MAX) continue;
    throw new CodedError("INVALID_CONFIG", `broker ${address}: ${adviceFor(address)}`);
  }
  return [...new Set(addresses)];
}

function adviceFor(address: string): string {
  if (address.includes("://")) return 'write "host:port", without "://" and what is before it';
  const isBareIpv6 = /^[\da-f:.]*:[\da-f:.]*:[\da-f.]+$/i.test(address);
  return isBareIpv6 ? 'write an IPv6 address in brackets, "[::1]:9105"' : 'write "host:port"';
}
