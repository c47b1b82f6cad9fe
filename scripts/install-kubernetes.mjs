// Installs Helm and Kubernetes for the tests of the chart, from conda-forge. Exits 1 where it cannot.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { root } from "./tools.mjs";

const INSTALL_MS_MAX = 600_000;
/** Each package, with a program that it brings. */
const PACKAGES = {
  "kubernetes-helm=4.2.0": "helm",
  "kubernetes-server=1.34.3": "kube-apiserver",
  "kubernetes-node=1.34.3": "kubelet",
  "kubernetes-client=1.34.3": "kubectl",
  "etcd=3.4.16": "etcd",
  "coredns=1.8.4": "coredns",
  "cni-plugins=1.3.0": "cnitool",
};
const prefix = join(root, "node_modules", ".cache", "kubernetes");
const create = ["create", "-y", "-p", prefix, "-c", "conda-forge", ...Object.keys(PACKAGES)];

const isThere =
  Object.values(PACKAGES).every((program) => existsSync(join(prefix, "bin", program))) ||
  spawnSync("micromamba", create, { stdio: "ignore", timeout: INSTALL_MS_MAX }).status === 0;
if (!isThere) {
  process.stdout.write(
    "Helm and Kubernetes could not be installed: that needs micromamba and conda-forge.\n",
  );
  process.exitCode = 1;
}
