import { bracketed } from "../cluster/host-address.ts";

/** What the files of a new deployment are made from. */
export type Deployment = OneMachine | SeveralHosts;

interface Common {
  /** The name of the Compose project and the profile. */
  readonly name: string;
  readonly image: string;
  /** The brokers' `remote.storage.*` settings; empty without a backup. */
  readonly backup: Readonly<Record<string, string | boolean>>;
  /** Whether an HTTP gateway runs beside the brokers. */
  readonly hasGateway: boolean;
}

/** Three brokers in one Compose project. */
export interface OneMachine extends Common {
  readonly kind: "machine";
  /** Where clients outside the project reach the machine. */
  readonly address: string;
  /** Who owns the brokers' files and the passwords. */
  readonly owners: { readonly broker: Owner; readonly secrets: Owner };
}

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** One broker on each host, with the ids 1, 2, 3 and so on. */
export interface SeveralHosts extends Common {
  readonly kind: "hosts";
  readonly hosts: readonly string[];
}

/** The name of the HTTP gateway's service, and of the folder that it mounts. */
export const GATEWAY = "http-gateway";

/** The files of a deployment. Only `broker/` is mounted into the brokers. */
export const FILES = {
  compose: "compose.yaml",
  script: "cluster.sh",
  resources: "stratalog.yaml",
  caCertificate: "ca.crt",
  caKey: "ca/ca.key",
  adminPassword: "secrets/admin.password",
  examplePassword: "secrets/shop.password",
  settings: "broker/broker.yaml",
  trusted: "broker/ca.crt",
  certificate: "broker/tls.crt",
  key: "broker/tls.key",
  admin: "broker/admin.json",
  backupKeys: "broker/s3-keys",
  gatewayTrusted: `${GATEWAY}/ca.crt`,
  gatewayCertificate: `${GATEWAY}/tls.crt`,
  gatewayKey: `${GATEWAY}/tls.key`,
} as const;

/** Where a file of `broker/` or of the gateway's folder is in its container. */
export function mounted(path: string): string {
  return path.replace(/^[^/]+/, "/etc/stratalog");
}

/** On one machine, each further broker publishes the next higher port. */
export const PORTS = { client: 9095, kafka: 9092, peer: 9093, http: 9644, gateway: 9640 } as const;

/** On one machine, the containers' ports behind the published ones. */
export const EXTERNAL_PORTS = { client: 19_095, kafka: 19_092 } as const;

export const ADMINISTRATOR = "admin";

/** The common name of the brokers' certificate, which alone opens the peer port. */
export const BROKER_NAME = "stratalog-broker";

/** The common name of the gateway's certificate. */
export const GATEWAY_NAME = "stratalog-http-gateway";

/** The user id of the image. */
export const IMAGE_USER = 10_001;

/** The services of the brokers on one machine. */
export const SERVICES = ["broker-1", "broker-2", "broker-3"] as const;

/** The hosts at which the brokers reach each other, in the order of their ids. */
export function peerHosts(deployment: Deployment): readonly string[] {
  return deployment.kind === "hosts" ? deployment.hosts : SERVICES;
}

/** Each broker's address for clients outside the containers. */
export function publicAddresses(deployment: Deployment, port: number): readonly string[] {
  return deployment.kind === "hosts"
    ? deployment.hosts.map((host) => `${bracketed(host)}:${port}`)
    : SERVICES.map((_, index) => `${bracketed(deployment.address)}:${port + index}`);
}
