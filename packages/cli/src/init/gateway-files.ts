import { X509Certificate } from "node:crypto";
import { machineClock } from "@stratalog/base";
import { issueCertificate, type KeyPair } from "./certificates.ts";
import { FILES, GATEWAY, GATEWAY_NAME } from "./deployment.ts";
import { type DeploymentDirectory, type DeploymentFile, MODE } from "./deployment-directory.ts";

/** The files of a new gateway. `trusted` has the CA certificates that sign for the brokers. */
export async function newGatewayFiles(
  ca: KeyPair,
  trusted: string,
  brokerNames: readonly string[],
): Promise<readonly DeploymentFile[]> {
  return [
    { path: `${GATEWAY}/.gitignore`, text: "tls.crt\ntls.key\n", mode: MODE.public },
    { path: FILES.gatewayTrusted, text: trusted, mode: MODE.public },
    ...(await gatewayKeyFiles(ca, brokerNames)),
  ];
}

/**
 * Issues the gateway's certificate, for its service and the brokers' names. The gateway does not
 * share their certificate, because that opens the peer port.
 */
export async function gatewayKeyFiles(
  ca: KeyPair,
  brokerNames: readonly string[],
): Promise<readonly DeploymentFile[]> {
  const names = [...new Set([GATEWAY, ...brokerNames])];
  const issued = await issueCertificate(ca, "gateway", names, machineClock.wallMs());
  return [
    { path: FILES.gatewayKey, text: issued.key, mode: MODE.secret },
    { path: FILES.gatewayCertificate, text: issued.certificate, mode: MODE.public },
  ];
}

/** False without a gateway, and once the user has given it a certificate from another CA. */
export async function hasOwnGatewayCertificate(directory: DeploymentDirectory): Promise<boolean> {
  const text = await directory.read(FILES.gatewayCertificate);
  try {
    return text !== undefined && new X509Certificate(text).subject === `CN=${GATEWAY_NAME}`;
  } catch {
    // The gateway reports a damaged file, which must not hold up the brokers' renewal.
    return false;
  }
}
