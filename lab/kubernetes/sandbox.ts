import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readdir, readFile, rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { SERVICE_NETWORK } from "../../test/kit/outside/kubernetes/api-server.ts";
import type { Programs } from "../../test/kit/outside/kubernetes/programs.ts";

/** The node's address on the bridge of the pods. Nothing leads from there to another network. */
export const NODE_ADDRESS = "10.244.0.1";
export const POD_NETWORK = "10.244.0.0/24";
export const BRIDGE = "pods";

/** Settings of the whole kernel that a kubelet would change, with the values that it wants. */
const KERNEL_SETTINGS = {
  "vm/overcommit_memory": 1,
  "vm/panic_on_oom": 0,
  "kernel/panic": 10,
  "kernel/panic_on_oops": 1,
  "kernel/keys/root_maxkeys": 1_000_000,
  "kernel/keys/root_maxbytes": 25_000_000,
};
/** Where the kubelet and containerd write despite their settings, and look for other engines. */
const PRIVATE_FOLDERS = ["/run", "/var/lib", "/var/log"];

/** What `runInSandbox` was given, in the process that it has started; else undefined. */
export function sandboxDirectory(): string | undefined {
  return process.pid === 1 ? process.env["STRATALOG_SANDBOX"] : undefined;
}

/**
 * Runs this program again with a network, mounts and processes of its own, and resolves with its
 * exit code. When it ends, the kernel ends all that it has started.
 */
export async function runInSandbox(directory: string): Promise<number> {
  const namespaces = ["--net", "--mount", "--uts", "--pid", "--mount-proc", "--kill-child"];
  const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, STRATALOG_SANDBOX: directory };
  const child = spawn("unshare", [...namespaces, ...program], { env, stdio: "inherit" });
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => child.kill("SIGKILL"));
  const [code] = (await once(child, "exit")) as [number | null];
  await removeCgroups(directory);
  return code ?? 1;
}

/** The containers end with the sandbox, before runc can remove the cgroups that bear their ids. */
async function removeCgroups(directory: string): Promise<void> {
  const log = await readFile(join(directory, "containerd.log"), "utf8").catch(() => "");
  const ids = new Set(log.match(/\b[\da-f]{64}\b/g));
  const entries = await readdir("/sys/fs/cgroup", { recursive: true, withFileTypes: true });
  for (const { name, parentPath } of entries) {
    if (ids.has(name)) await rmdir(join(parentPath, name));
  }
}

/** Makes the network of the sandbox, and covers what a kubelet would change of the machine. */
export async function furnishSandbox(programs: Programs): Promise<void> {
  const run = (command: string): Promise<string> => programs.run(command.split(" "));
  const cover = async (path: string, content: string): Promise<void> => {
    const file = join(programs.directory, "covers", path.replaceAll("/", "-"));
    await writeFile(file, content);
    await programs.run(["mount", "--bind", file, path]);
  };
  await mkdir(join(programs.directory, "covers"));
  await cover("/etc/resolv.conf", `nameserver ${NODE_ADDRESS}\n`);
  for (const [name, value] of Object.entries(KERNEL_SETTINGS)) {
    await cover(`/proc/sys/${name}`, `${value}\n`);
  }
  for (const folder of PRIVATE_FOLDERS) await run(`mount -t tmpfs tmpfs ${folder}`);
  await run("mount --make-rshared /");
  await run("ip link set lo up");
  // Without an address of its own a bridge takes that of a pod, and changes it when the pod goes.
  await run(`ip link add name ${BRIDGE} address 02:00:00:00:00:01 type bridge`);
  await run(`ip address add ${NODE_ADDRESS}/24 dev ${BRIDGE}`);
  await run(`ip link set ${BRIDGE} up`);
  await run(`ip route add ${SERVICE_NETWORK} dev ${BRIDGE}`);
}
