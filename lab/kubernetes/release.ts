import { randomUUID, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:tls";
import type { Admin } from "@stratalog/client";
import {
  type ApiServer,
  NAMESPACE,
  RELEASE,
} from "../../test/kit/outside/kubernetes/api-server.ts";
import type { Programs } from "../../test/kit/outside/kubernetes/programs.ts";
import {
  DOMAIN,
  issueCertificate,
  type TlsSecret,
} from "../../test/kit/outside/kubernetes/secrets.ts";
import { IMAGE } from "./images.ts";
import { NODE, ZONE } from "./kubernetes-node.ts";
import { NODE_ADDRESS } from "./sandbox.ts";

/** What differs from the defaults, since five brokers share one small node. */
const VALUES = {
  image: { ...IMAGE, pullPolicy: "Never" },
  placement: { nodes: "preferred" },
  resources: { requests: { cpu: "100m", memory: "256Mi" } },
  external: { enabled: true },
};
const TLS_PORTS = [9092, 9093, 9094, 9095, 9096, 9644];

/** The Service at which clients begin. */
export const SERVICE = `${RELEASE}.${NAMESPACE}.svc.cluster.local`;

/** Options of a client that logs in as the administrator. */
export interface Access {
  readonly tls: { readonly ca: string };
  readonly auth: { readonly user: string; readonly password: string };
}

interface StatefulSet {
  readonly metadata: { readonly generation: number };
  readonly spec: { readonly replicas: number };
  readonly status: Readonly<Record<string, number | undefined>>;
}

interface Pod {
  readonly status: { readonly containerStatuses?: readonly { readonly restartCount: number }[] };
}

/** The name of a broker's pod in DNS. */
export function hostOf(id: number): string {
  return `${RELEASE}-${id}.${DOMAIN}`;
}

/** The chart's release, as an operator handles it. */
export class Release {
  readonly #programs: Programs;
  readonly #api: ApiServer;
  #values: object = VALUES;

  constructor(programs: Programs, api: ApiServer) {
    this.#programs = programs;
    this.#api = api;
  }

  /** Creates the Secrets, installs the chart, and resolves with the administrator's way in. */
  async install(values: object = {}): Promise<Access> {
    const auth = { user: "admin", password: randomUUID() };
    const stringData = { password: auth.password };
    await this.#api.apply({ kind: "Secret", metadata: { name: `${RELEASE}-admin` }, stringData });
    const tls = { ca: (await this.renewCertificate())["ca.crt"] };
    await this.upgrade(values);
    return { tls, auth };
  }

  /** Runs `strata` in the first pod. */
  strata(words: string): Promise<string> {
    return this.#api.kubectl(["exec", `${RELEASE}-1`, "--", "strata", ...words.split(" ")]);
  }

  /** Waits until exactly brokers 1 to `size` are members, all with replicas, and none is moving. */
  awaitSize(admin: Admin, size: number): Promise<void> {
    return this.#programs.until(`${size} brokers share the replicas`, async () => {
      const { brokers } = await admin.describeCluster();
      const { repairs } = await admin.describeRepairs();
      const isInPlace = brokers.every(
        ({ brokerId, replicaCount, rack, machine }) =>
          brokerId <= size && replicaCount > 0 && rack === ZONE && machine === NODE,
      );
      return brokers.length === size && isInPlace && repairs.length === 0;
    });
  }

  /** Puts a new certificate into the Secret. */
  async renewCertificate(): Promise<TlsSecret> {
    const stringData = await issueCertificate(this.#programs, [NODE_ADDRESS]);
    await this.#api.apply({ kind: "Secret", metadata: { name: `${RELEASE}-tls` }, stringData });
    return stringData;
  }

  /** Changes values, and waits until all pods are the wanted ones and ready. */
  async upgrade(change: object): Promise<void> {
    const values = { ...this.#values, ...change };
    await this.#api.upgrade(values);
    this.#values = values;
    await this.awaitPods();
  }

  async awaitPods(): Promise<void> {
    await this.#programs.until("the pods are ready", async () => {
      const path = `/apis/apps/v1/namespaces/${NAMESPACE}/statefulsets/${RELEASE}`;
      const { metadata, spec, status } = await this.#api.get<StatefulSet>(path);
      const counts = [status["replicas"], status["updatedReplicas"], status["availableReplicas"]];
      const isSeen = status["observedGeneration"] === metadata.generation;
      return isSeen && counts.every((count) => count === spec.replicas);
    });
  }

  /** Waits until every port of every broker shows the certificate of this Secret. */
  async awaitCertificate(secret: TlsSecret, brokerCount: number): Promise<void> {
    const { serialNumber } = new X509Certificate(secret["tls.crt"]);
    const own = { ca: secret["ca.crt"], cert: secret["tls.crt"], key: secret["tls.key"] };
    for (let id = 1; id <= brokerCount; id++) {
      for (const port of TLS_PORTS) {
        await this.#programs.until(`broker ${id} shows the certificate at ${port}`, async () => {
          const socket = connect({ ...own, host: hostOf(id), port, timeout: 2_000 });
          socket.on("timeout", () => socket.destroy(new Error("no handshake")));
          await once(socket, "secureConnect");
          const shown = socket.getPeerCertificate().serialNumber;
          socket.destroy();
          return shown === serialNumber;
        });
      }
    }
  }

  /** How often the kubelet has restarted the containers of the present pods. */
  async restartCount(): Promise<number> {
    const { items } = await this.#api.get<{ items: Pod[] }>(`/api/v1/namespaces/${NAMESPACE}/pods`);
    const containers = items.flatMap(({ status }) => status.containerStatuses ?? []);
    return containers.reduce((sum, { restartCount }) => sum + restartCount, 0);
  }
}
