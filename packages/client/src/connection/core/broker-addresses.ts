import { CodedError } from "@stratalog/base";

/** A host name, an IPv4 address, or an IPv6 address in brackets; then the port. */
const ADDRESS = /^(?:[^\s:/?#@,[\]]+|\[[\da-f:.]+(?:%[^\s\]]+)?\]):(\d{1,5})$/i;
const PORT_MAX = 65_535;
/** gRPC's names of resolvers, as in `dns:///host:9095`. The address after them says all. */
const RESOLVER = /^(?:dns|ipv4|ipv6):(?:\/\/\/)?(?!\d+$)/;
/** The port that gRPC dials when an address has none. */
const TLS_PORT = 443;

/**
 * Reads the addresses of some brokers. One text may hold several, separated by commas, as on the
 * command line. Throws INVALID_CONFIG for a malformed one, which would otherwise look like a
 * broker that is down.
 */
export function brokerAddresses(
  brokers: readonly string[],
  { hasTls = false } = {},
): readonly string[] {
  const given = brokers
    .flatMap((text) => text.split(","))
    .map((address) => address.trim())
    .filter((address) => address !== "");
  if (given.length === 0) {
    throw new CodedError(
      "INVALID_CONFIG",
      'brokers is empty: pass at least one "host:port" address',
    );
  }
  const addresses = given.map((text) => {
    const bare = text.replace(RESOLVER, "");
    const address = [bare, ...(hasTls ? [`${bare}:${TLS_PORT}`] : [])].find(isAddress);
    if (address !== undefined) return address;
    // What stands before an "@" may be a password.
    const shown = text.replace(/^.*@/s, "...@");
    throw new CodedError("INVALID_CONFIG", `broker ${shown}: ${adviceFor(text)}`);
  });
  return [...new Set(addresses)];
}

function isAddress(text: string): boolean {
  const port = Number(ADDRESS.exec(text)?.[1]);
  return port >= 1 && port <= PORT_MAX;
}

function adviceFor(address: string): string {
  if (address.includes("://")) return 'write "host:port", without a scheme such as "http://"';
  const isBareIpv6 = /^[\da-f:.]*:[\da-f:.]*:[\da-f.]+$/i.test(address);
  return isBareIpv6 ? 'write an IPv6 address in brackets, "[::1]:9105"' : 'write "host:port"';
}
