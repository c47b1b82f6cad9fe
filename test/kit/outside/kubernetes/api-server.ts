import { generateKeyPairSync, randomUUID } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { request } from "node:https";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { freePorts } from "../../clusters/free-ports.ts";
import { CHART, flags, type Programs } from "./programs.ts";

/** The namespace of the tests, in which the restricted level of pod security is enforced. */
export const NAMESPACE = "logs";
/** The release's name. A Service of this name is the worst case for the variables of a pod. */
export const RELEASE = "stratalog";

export const SERVICE_NETWORK = "10.96.0.0/24";

/** A real API server over etcd, both on loopback. */
export class ApiServer {
  readonly #programs: Programs;
  readonly #port: number;
  readonly #token = randomUUID();

  private constructor(programs: Programs, port: number) {
    this.#programs = programs;
    this.#port = port;
  }

  /** Starts both, writes the kubeconfig of `programs`, and creates the namespace. */
  static async start(programs: Programs): Promise<ApiServer> {
    const [port = 0, ...etcdPorts] = await freePorts(3);
    const [clientUrl = "", peerUrl = ""] = etcdPorts.map((each) => `http://127.0.0.1:${each}`);
    programs.serve(
      "etcd",
      flags({
        "data-dir": "etcd",
        "listen-client-urls": clientUrl,
        "advertise-client-urls": clientUrl,
        "listen-peer-urls": peerUrl,
        "initial-advertise-peer-urls": peerUrl,
        "initial-cluster": `default=${peerUrl}`,
      }),
    );
    const server = new ApiServer(programs, port);
    await server.#serve(clientUrl);
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    await server.apply({ kind: "Namespace", metadata: { name: NAMESPACE, labels } });
    await server.apply({ kind: "ServiceAccount", metadata: { name: "default" } });
    return server;
  }

  /** Reads an object or a list, at a fraction of the cost of a kubectl. */
  async get<T>(path: string): Promise<T> {
    const ca = await readFile(this.#authority);
    const headers = { authorization: `Bearer ${this.#token}` };
    return new Promise((resolve, reject) => {
      const options = { host: "127.0.0.1", port: this.#port, path, ca, headers };
      request(options, (response) => {
        if (response.statusCode === 200) return resolve(json(response) as Promise<T>);
        response.resume();
        reject(new Error(`${path}: status ${response.statusCode}`));
      })
        .on("error", reject)
        .end();
    });
  }

  kubectl(args: readonly string[], input?: string): Promise<string> {
    return this.#programs.run(["kubectl", ...args], input);
  }

  /** Creates or changes objects, by default of the core group. */
  async apply(...objects: readonly object[]): Promise<void> {
    const items = objects.map((object) => ({ apiVersion: "v1", ...object }));
    const list = JSON.stringify({ apiVersion: "v1", kind: "List", items });
    await this.kubectl(["apply", "--server-side", "-f", "-"], list);
  }

  /** Installs or upgrades the release. */
  upgrade(values: object, ...more: readonly string[]): Promise<string> {
    const command = ["helm", "upgrade", "--install", RELEASE, CHART, "-f", "-", ...more];
    return this.#programs.run(command, JSON.stringify(values));
  }

  get #authority(): string {
    return join(this.#programs.directory, "api/apiserver.crt");
  }

  async #serve(etcdUrl: string): Promise<void> {
    const { directory, kubeconfig } = this.#programs;
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    await writeFile(join(directory, "sa.key"), privateKey.export({ type: "sec1", format: "pem" }));
    await writeFile(join(directory, "tokens"), `${this.#token},test,test,system:masters\n`);
    const server = `https://127.0.0.1:${this.#port}`;
    const config = {
      apiVersion: "v1",
      kind: "Config",
      "current-context": "test",
      clusters: [{ name: "test", cluster: { server, "certificate-authority": this.#authority } }],
      users: [{ name: "test", user: { token: this.#token } }],
      contexts: [
        { name: "test", context: { cluster: "test", user: "test", namespace: NAMESPACE } },
      ],
    };
    await writeFile(kubeconfig, JSON.stringify(config), { mode: 0o600 });
    this.#programs.serve(
      "kube-apiserver",
      flags({
        "etcd-servers": etcdUrl,
        "bind-address": "127.0.0.1",
        "advertise-address": "127.0.0.1",
        "endpoint-reconciler-type": "none",
        "secure-port": this.#port,
        "cert-dir": "api",
        "token-auth-file": "tokens",
        "authorization-mode": "RBAC",
        "service-account-issuer": server,
        "service-account-key-file": "sa.key",
        "service-account-signing-key-file": "sa.key",
        "service-cluster-ip-range": SERVICE_NETWORK,
        "kubelet-preferred-address-types": "InternalIP",
        // The default from Kubernetes 1.35 on.
        "feature-gates": "PodTopologyLabelsAdmission=true",
      }),
    );
    await this.#programs.until("the API server serves", async () => {
      await this.get("/api/v1/namespaces/kube-system");
      await this.get("/apis/networking.k8s.io/v1/servicecidrs/kubernetes");
      return true;
    });
  }
}
