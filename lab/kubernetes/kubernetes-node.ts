import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { ApiServer } from "../../test/kit/outside/kubernetes/api-server.ts";
import { flags, PREFIX, type Programs } from "../../test/kit/outside/kubernetes/programs.ts";
import { packImages, PAUSE_IMAGE } from "./images.ts";
import { BRIDGE, NODE_ADDRESS, POD_NETWORK } from "./sandbox.ts";

export const NODE = "node-a";
export const ZONE = "zone-a";

const SOCKET = "/run/containerd/containerd.sock";
const CONTROLLERS = [
  "statefulset",
  "job",
  "endpointslice",
  "disruption",
  "persistentvolume-binder",
  "pvc-protection",
  "garbagecollector",
  "nodelifecycle",
];

/** Starts the rest of a cluster of one node, with local volumes, and waits until it takes pods. */
export async function startNode(
  programs: Programs,
  api: ApiServer,
  volumeCount: number,
): Promise<void> {
  const { kubeconfig } = programs;
  const alone = { kubeconfig, "leader-elect": false, "secure-port": 0 };
  programs.serve("kube-controller-manager", flags({ ...alone, controllers: CONTROLLERS.join() }));
  programs.serve("kube-scheduler", flags(alone));
  await startDns(programs);
  await startContainerd(programs);
  await startKubelet(programs);
  startProxy(programs);
  await createVolumes(programs, api, volumeCount);
  await programs.until("the node takes pods", async () => {
    const { spec } = await api.get<{ spec: { taints?: unknown } }>(`/api/v1/nodes/${NODE}`);
    return spec.taints === undefined;
  });
}

/** CoreDNS with the times of kubeadm's configuration: an answer may be 30 s old. */
async function startDns(programs: Programs): Promise<void> {
  const corefile = `cluster.local:53 {
    bind ${NODE_ADDRESS}
    kubernetes cluster.local {
      kubeconfig ${programs.kubeconfig} test
      ttl 30
    }
    cache 30
  }`;
  await writeFile(join(programs.directory, "Corefile"), corefile);
  programs.serve("coredns", []);
}

async function startContainerd(programs: Programs): Promise<void> {
  const path = (name: string): string => join(programs.directory, name);
  const ipam = { type: "host-local", subnet: POD_NETWORK, gateway: NODE_ADDRESS };
  const plugins = [{ type: "bridge", bridge: BRIDGE, ipam }];
  await mkdir(path("cni"));
  await writeFile(
    path("cni/pods.conflist"),
    JSON.stringify({ cniVersion: "1.0.0", name: "pods", plugins }),
  );
  // The containers get no cgroups of their own, so this program's limits apply to them.
  const config = `version = 2
    root = "${path("containerd")}"
    [plugins."io.containerd.internal.v1.opt"]
      path = "${path("opt")}"
    [plugins."io.containerd.grpc.v1.cri"]
      sandbox_image = "${PAUSE_IMAGE}"
      disable_cgroup = true
      disable_apparmor = true
      restrict_oom_score_adj = true
      cni = { bin_dir = "${join(PREFIX, "lib/cni")}", conf_dir = "${path("cni")}" }`;
  await writeFile(path("containerd.toml"), config);
  programs.serve("containerd", ["--config", path("containerd.toml")]);
  const archive = await packImages(programs);
  await programs.run(["ctr", "-a", SOCKET, "-n", "k8s.io", "images", "import", archive]);
}

async function startKubelet(programs: Programs): Promise<void> {
  const config = {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    containerRuntimeEndpoint: `unix://${SOCKET}`,
    clusterDNS: [NODE_ADDRESS],
    clusterDomain: "cluster.local",
    // For `kubectl exec`. Nothing outside of the sandbox reaches the port.
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: "AlwaysAllow" },
    podLogsDir: join(programs.directory, "pods"),
    // A changed Secret reaches its pods at the next of these syncs.
    syncFrequency: "5s",
    protectKernelDefaults: true,
    makeIPTablesUtilChains: false,
    cgroupsPerQOS: false,
    enforceNodeAllocatable: [],
    oomScoreAdj: 0,
    failSwapOn: false,
    evictionHard: { "nodefs.available": "0%" },
    imageGCHighThresholdPercent: 100,
  };
  await mkdir(config.podLogsDir);
  await writeFile(join(programs.directory, "kubelet.json"), JSON.stringify(config));
  programs.serve(
    "kubelet",
    flags({
      config: "kubelet.json",
      kubeconfig: programs.kubeconfig,
      "hostname-override": NODE,
      "node-ip": NODE_ADDRESS,
      "node-labels": `topology.kubernetes.io/zone=${ZONE}`,
    }),
  );
}

/** Its rules are those of the sandbox's network. The size of the kernel's table stays as it is. */
function startProxy(programs: Programs): void {
  const { kubeconfig } = programs;
  const settings = { "hostname-override": NODE, "conntrack-max-per-core": 0, "oom-score-adj": 0 };
  programs.serve("kube-proxy", flags({ kubeconfig, ...settings }));
}

/** Folders that belong to root, as a new disk does. */
async function createVolumes(programs: Programs, api: ApiServer, count: number): Promise<void> {
  const onNode = { key: "kubernetes.io/hostname", operator: "In", values: [NODE] };
  const volumes = [];
  for (let number = 1; number <= count; number++) {
    const name = `volume-${number}`;
    const path = join(programs.directory, name);
    await mkdir(join(path, "lost+found"), { recursive: true });
    const spec = {
      capacity: { storage: "100Gi" },
      accessModes: ["ReadWriteOnce"],
      local: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
    };
    volumes.push({ kind: "PersistentVolume", metadata: { name }, spec });
  }
  await api.apply(...volumes);
}
