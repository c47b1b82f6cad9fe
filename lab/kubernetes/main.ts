/**
 * The Helm chart on a real kubelet:
 * `npm run lab -- kubernetes [--rate N] [--limit-ms N] [--operations] [--keep]`.
 * Three brokers with TLS and an administrator get 1,000 records a second. They are rolled, grown
 * to five, shrunk to three, grown again on the volumes that were kept, and given a new
 * certificate. The exit code is 1 when an acknowledged record is missing or doubled, or a `send`
 * failed or took more than 2 s. --operations tries instead, without load: node ports, Kafka's
 * protocol, metrics, a shrink that is refused, a rollback, a lost volume, and evictions. --keep
 * leaves the logs of Kubernetes and of the pods, as a failure does.
 *
 * It needs Linux, root, containerd with runc, iproute2, iptables, openssl and
 * `node scripts/install-kubernetes.mjs`. All of it runs in a network of its own, without a way out.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { toolOptions } from "../../scripts/tool-options.ts";
import { ApiServer } from "../../test/kit/outside/kubernetes/api-server.ts";
import { Programs } from "../../test/kit/outside/kubernetes/programs.ts";
import { startNode } from "./kubernetes-node.ts";
import { operate } from "./operations.ts";
import { Release } from "./release.ts";
import { furnishSandbox, runInSandbox, sandboxDirectory } from "./sandbox.ts";
import { say } from "./say.ts";
import { underLoad } from "./under-load.ts";

const VOLUME_COUNT = 5;

const options = toolOptions({ rate: 1_000, "limit-ms": 2_000, operations: false, keep: false });

async function inside(directory: string): Promise<void> {
  await using programs = new Programs(directory);
  await furnishSandbox(programs);
  const api = await ApiServer.start(programs);
  await startNode(programs, api, VOLUME_COUNT);
  say("Kubernetes runs");
  const release = new Release(programs, api);
  if (options.operations) await operate(programs, api, release);
  else await underLoad(release, options.rate, options["limit-ms"]);
}

async function outside(): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "stratalog-kubernetes-"));
  process.exitCode = await runInSandbox(directory);
  if (options.keep || process.exitCode !== 0) say(`the logs are in ${directory}`);
  else await rm(directory, { recursive: true });
}

const sandbox = sandboxDirectory();
await (sandbox === undefined ? outside() : inside(sandbox));
