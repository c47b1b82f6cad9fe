import { CodedError, isLoopback } from "@stratalog/base";
import type { BrokerConfig, TlsConfig } from "../config/broker-config.ts";
import type { Environment } from "../environment.ts";
import { hasPublicAuthority, shareAuthority } from "../node/authorities.ts";

const UNNAMED =
  "and listeners.peer.tls.broker.names is not set, so a client could pose as a broker";

/**
 * Why a client on another machine could pose as a broker on this broker's peer port; undefined when
 * the configuration shows no way. It reads the authorities each time, because their files change.
 */
export function peerPortWeakness(
  environment: Pick<Environment, "readTextFile">,
  { listeners: { peer, ...others } }: BrokerConfig,
): string | undefined {
  const { host, advertisedHost = host, tls } = peer;
  // Another advertised host means that something forwards connections to the loopback address.
  if (isLoopback(host) && isLoopback(advertisedHost)) return undefined;
  if (tls?.clientAuth !== "required") {
    return "the peer port does not require a certificate, so any client could pose as a broker";
  }
  if (tls.brokerNames !== undefined) return undefined;
  const authoritiesOf = ({ caFile }: TlsConfig): string =>
    caFile === undefined ? "" : environment.readTextFile(caFile, "a TLS file");
  try {
    const ofBrokers = authoritiesOf(tls);
    if (hasPublicAuthority(ofBrokers)) return `the peer port trusts public CAs ${UNNAMED}`;
    // The port refuses a certificate that is for clients alone, but many are for servers too.
    for (const [name, listener] of Object.entries(others)) {
      if (listener?.tls === undefined || listener.tls.clientAuth === "none") continue;
      if (!shareAuthority(ofBrokers, authoritiesOf(listener.tls))) continue;
      return `the peer port trusts a CA of listeners.${name} ${UNNAMED}`;
    }
    return undefined;
  } catch (error) {
    return `the CA certificates of the peer port cannot be checked (${CodedError.from(error).message})`;
  }
}
