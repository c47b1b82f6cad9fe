import { bracketed, listenAddress } from "../cluster/host-address.ts";
import {
  ADMINISTRATOR,
  type Deployment,
  EXTERNAL_PORTS,
  FILES,
  GATEWAY,
  mounted,
  type OneMachine,
  PORTS,
  publicAddresses,
  SERVICES,
  type SeveralHosts,
} from "./deployment.ts";

const AFTER_A_CHANGE = `# After a change, run: ./cluster.sh restart
# The brokers' settings are in ${FILES.settings}.`;

const CONTAINER = `restart: unless-stopped
stop_grace_period: 30s
init: true
read_only: true
tmpfs: [/tmp]
cap_drop: [ALL]
security_opt: ["no-new-privileges:true"]`;

const LOGGING = `logging:
  driver: json-file
  options: { max-size: 20m, max-file: "5" }`;

/** What a broker's service has in either kind of deployment. */
const BROKER = `command: [broker, --config, ${mounted(FILES.settings)}]
${CONTAINER}
# The broker sizes its caches to fit this limit.
mem_limit: 1g
${LOGGING}
# Passes once the broker has caught up, so that it is safe to restart the next one.
healthcheck:
  test: /app/health.sh '/readyz?replicas=caught-up'
  interval: 10s
  timeout: 20s
  start_period: 5m`;

/**
 * A mounted file would not follow a renewal, so the whole directory is mounted. Under SELinux, `z`
 * lets containers read it.
 */
const BROKER_MOUNT = `./broker:${mounted("broker")}:ro,z`;

/** The text of `compose.yaml`. */
export function composeFile(deployment: Deployment): string {
  return deployment.kind === "hosts" ? forEachHost(deployment) : forOneMachine(deployment);
}

/** The variables by which `compose.yaml` differs between hosts. */
export function hostFile(id: number, host: string): string {
  return `# ./cluster.sh copies this file to the host as .env.
BROKER_ID=${id}
# Where clients and the other brokers reach this broker. The certificate must have this name.
BROKER_HOST=${host}
CONSOLE_URL=https://${bracketed(host)}:${PORTS.http}/
# Set one of the host's addresses to keep the ports off its other networks.
LISTEN_ADDRESS=${listenAddress(host)}
# The host's availability zone, if it has one.
RACK=
`;
}

/** The broker id in the text of a host's file. */
export function brokerIdOf(text: string): number | undefined {
  const id = /^BROKER_ID=["']?(\d+)/m.exec(text)?.[1];
  return id === undefined ? undefined : Number(id);
}

/** The deployment's name in the text of `compose.yaml`. */
export function projectNameOf(text: string): string | undefined {
  return /^name: ["']?([\w-]+)(?:["']|-\$|$)/m.exec(text)?.[1];
}

/** Where a gateway runs: on each host, or on one machine as the user `uid`. */
export type GatewayPlace =
  { readonly hosts: readonly string[] } | { readonly address: string; readonly uid: number };

/** The gateway's entry below `services`. It refers to the brokers' image by the anchor `image`. */
export function gatewayService(place: GatewayPlace): string {
  const isOnHosts = "hosts" in place;
  const hosts = isOnHosts ? place.hosts : SERVICES;
  const brokers = hosts.map((host) => `${bracketed(host)}:${PORTS.client}`).join(",");
  const network = isOnHosts
    ? "network_mode: host"
    : `ports: ["${bracketed(listenAddress(place.address))}:${PORTS.gateway}:${PORTS.gateway}"]`;
  return `  # The HTTP API. Each request brings its own token, so the gateway has no user.
  ${GATEWAY}:
    image: *image
    user: "${isOnHosts ? "${BROKER_UID}" : place.uid}:0" # the owner of ${GATEWAY}/
    ${network}
    volumes: ["./${GATEWAY}:${mounted(GATEWAY)}:ro,z"]
    command:
      - http
      - --host
      - ${isOnHosts ? "${LISTEN_ADDRESS}" : "0.0.0.0"}
      - --listen-cert=${mounted(FILES.gatewayCertificate)}
      - --listen-key=${mounted(FILES.gatewayKey)}
      - --brokers=${brokers}
      - --tls-ca=${mounted(FILES.gatewayTrusted)}
      - --memory=256MiB
    mem_limit: 762m # twice --memory, and 250 MiB for Node
${indented(CONTAINER, 4)}
${indented(LOGGING, 4)}
`;
}

function forEachHost({ name, image, hosts, hasGateway }: SeveralHosts): string {
  return `# One broker. Every host runs this file, with its own file of hosts/ as .env.
${AFTER_A_CHANGE}
name: "${name}-\${BROKER_ID:?this file runs on the hosts, so use ./cluster.sh}"

services:
  broker:
    image: ${hasGateway ? "&image " : ""}${JSON.stringify(image)}
    # The owner of broker/, who alone can read the key.
    user: "\${BROKER_UID:?set it in .env to the id of the user who owns broker/}:0"
    # The host's firewall applies to the ports, and the broker sees its clients' addresses.
    network_mode: host
    volumes:
      - ${BROKER_MOUNT}
      - data:/var/lib/stratalog
    environment:
      STRATALOG_NODE_ID: \${BROKER_ID}
      STRATALOG_MACHINE: \${BROKER_HOST}
      STRATALOG_RACK: \${RACK:-}
      STRATALOG_CONSOLE_URL: \${CONSOLE_URL}
      STRATALOG_LISTENERS_CLIENT_ADVERTISED_HOST: \${BROKER_HOST}
      STRATALOG_LISTENERS_KAFKA_ADVERTISED_HOST: \${BROKER_HOST}
      STRATALOG_LISTENERS_PEER_ADVERTISED_HOST: \${BROKER_HOST}
      STRATALOG_LISTENERS_CLIENT_HOST: \${LISTEN_ADDRESS}
      STRATALOG_LISTENERS_KAFKA_HOST: \${LISTEN_ADDRESS}
      STRATALOG_LISTENERS_PEER_HOST: \${LISTEN_ADDRESS}
      STRATALOG_LISTENERS_HTTP_HOST: \${LISTEN_ADDRESS}
${indented(BROKER, 4)}
${hasGateway ? `\n${gatewayService({ hosts })}` : ""}
volumes:
  data:
`;
}

function forOneMachine(deployment: OneMachine): string {
  const { name, image, address, owners, hasGateway } = deployment;
  return `# Three brokers on this machine. Start them with: docker compose up -d --wait
${AFTER_A_CHANGE}
# \`docker compose up\` would apply a change by stopping all brokers at once.
name: ${JSON.stringify(name)}

x-broker: &broker
  image: &image ${JSON.stringify(image)}
  # The owner of broker/, who alone can read the key.
  user: "${owners.broker.uid}:0"
${indented(BROKER, 2)}

services:
${SERVICES.map((_, index) => brokerService(deployment, index)).join("\n")}
${hasGateway ? `\n${gatewayService({ address, uid: owners.broker.uid })}` : ""}
  # An application, which can have any user id. To make it wait for \`apply\`, delete that service's
  # line \`profiles\`, and add: depends_on: { apply: { condition: service_completed_successfully } }
  # shop:
  #   image: my-shop
  #   stop_grace_period: 30s # log.close() lets running work finish, for longer than Docker's 10s
  #   group_add: ["${owners.secrets.gid}"] # the group of its password file
  #   volumes:
  #     - ./${FILES.caCertificate}:/cluster/${FILES.caCertificate}:ro,z
  #     - ./${FILES.examplePassword}:/cluster/${FILES.examplePassword}:ro,z

  # Applies ${FILES.resources} and exits: docker compose run --rm --no-deps apply [--dry-run]
  # Without --no-deps, this service and those that wait for it recreate all changed brokers at once.
  apply:
    profiles: [apply]
    image: *image
    user: "${owners.secrets.uid}:0" # the owner of secrets/
    entrypoint: # options go to apply, and other words run another strata command
      - sh
      - -c
      - case "$$1" in "" | -*) set -- apply /cluster/${FILES.resources} "$$@" ;; esac; exec strata "$$@"
      - sh
    healthcheck: { disable: true }
    depends_on:
${SERVICES.map((service) => `      ${service}: { condition: service_healthy }`).join("\n")}
    environment:
      STRATALOG_BROKERS: ${SERVICES.map((service) => `${service}:${PORTS.client}`).join(",")}
      STRATALOG_TLS_CA: /cluster/${FILES.caCertificate}
      STRATALOG_USER: ${ADMINISTRATOR}
      STRATALOG_PASSWORD_FILE: /cluster/${FILES.adminPassword}
    volumes:
      - ./${FILES.resources}:/cluster/${FILES.resources}:ro,z
      - ./${FILES.caCertificate}:/cluster/${FILES.caCertificate}:ro,z
      - ./secrets:/cluster/secrets:ro,z

volumes:
${SERVICES.map((service) => `  ${service}:`).join("\n")}
`;
}

function brokerService(deployment: OneMachine, index: number): string {
  const service = SERVICES[index];
  const address = bracketed(listenAddress(deployment.address));
  return `  ${service}:
    <<: *broker
    environment:
      STRATALOG_NODE_ID: "${index + 1}"
      STRATALOG_CONSOLE_URL: "https://${publicAddresses(deployment, PORTS.http)[index]}/"
    ports:
      - "${address}:${PORTS.client + index}:${EXTERNAL_PORTS.client}" # the SDK and strata
      - "${address}:${PORTS.kafka + index}:${EXTERNAL_PORTS.kafka}" # Kafka's clients
      - "${address}:${PORTS.http + index}:${PORTS.http}" # health checks, metrics and the console
    volumes: ["${BROKER_MOUNT}", "${service}:/var/lib/stratalog"]`;
}

function indented(text: string, width: number): string {
  return text.replaceAll(/^/gm, " ".repeat(width));
}
