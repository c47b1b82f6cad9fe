import { settingsYaml } from "../output/settings-yaml.ts";
import { bracketed } from "../cluster/host-address.ts";
import {
  BROKER_NAME,
  type Deployment,
  EXTERNAL_PORTS,
  FILES,
  mounted,
  type OneMachine,
  PORTS,
  peerHosts,
} from "./deployment.ts";

const TLS = `{ cert.file: ${mounted(FILES.certificate)}, key.file: ${mounted(FILES.key)} }`;

const PEER_TLS = `
      cert.file: ${mounted(FILES.certificate)}
      key.file: ${mounted(FILES.key)}
      ca.file: ${mounted(FILES.trusted)}
      broker.names: ${BROKER_NAME}`;

const HOST_LISTENERS = `# Each broker gets its addresses from compose.yaml.
listeners:
  client: # the SDK and strata
    port: ${PORTS.client}
    tls: ${TLS}
  kafka: # Kafka's clients
    port: ${PORTS.kafka}
    tls: ${TLS}
  http: # health checks, metrics and the console
    port: ${PORTS.http}
    tls: ${TLS}
  peer: # the other brokers
    port: ${PORTS.peer}
    tls:${PEER_TLS}`;

/** The text of the settings that all brokers share. */
export function settingsFile(deployment: Deployment): string {
  const seeds = peerHosts(deployment).map((host, index) =>
    JSON.stringify(`${index + 1}@${bracketed(host)}:${PORTS.peer}`),
  );
  const backup = settingsYaml(deployment.backup);
  return `# The settings of all brokers. \`strata broker --settings\` lists what you can add.
# After a change, run: ./cluster.sh restart
\nconsole.cluster.name: ${JSON.stringify(deployment.name)}

# The brokers that found the cluster. Those that join later need no entry.
seeds: [${seeds.join(", ")}]

# Creates the administrator at the first start. Every request then needs a user with a permission.
access.admin.file: ${mounted(FILES.admin)}

${deployment.kind === "hosts" ? HOST_LISTENERS : machineListeners(deployment)}
${backup === "" ? "" : `\n# Backs up every topic, the groups' offsets and the users.\n${backup}\n`}`;
}

function machineListeners({ address }: OneMachine): string {
  return `# All brokers share this machine, and \`strata cluster health\` reminds you of that.
machine: ${JSON.stringify(address)}

listeners:
  client: # the SDK and strata, in this Compose project
    host: 0.0.0.0
    port: ${PORTS.client}
    advertised.host: "broker-{id}"
    tls: ${TLS}
  external: # the same from outside, through the published ports
    host: 0.0.0.0
    port: ${EXTERNAL_PORTS.client}
    advertised.host: ${JSON.stringify(address)}
    advertised.base.port: ${PORTS.client - 1} # plus the broker's id
    tls: ${TLS}
  kafka: # Kafka's clients, in this Compose project
    host: 0.0.0.0
    port: ${PORTS.kafka}
    advertised.host: "broker-{id}"
    tls: ${TLS}
  kafka.external: # the same from outside
    host: 0.0.0.0
    port: ${EXTERNAL_PORTS.kafka}
    advertised.host: ${JSON.stringify(address)}
    advertised.base.port: ${PORTS.kafka - 1}
    tls: ${TLS}
  http: # health checks, metrics and the console
    host: 0.0.0.0
    port: ${PORTS.http}
    tls: ${TLS}
  peer: # the other brokers; not published
    host: 0.0.0.0
    port: ${PORTS.peer}
    advertised.host: "broker-{id}"
    tls:${PEER_TLS}`;
}
