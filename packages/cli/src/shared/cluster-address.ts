import { dirname, join, parse, resolve } from "node:path";
import { DevDirectory, LOOPBACK } from "../dev-cluster/dev-directory.ts";
import { DEV_DIRECTORY_NAME } from "../dev-cluster/dev-directory-name.ts";
import { usualPorts } from "../dev-cluster/port-plan.ts";
import { findRunning } from "../dev-cluster/run-claim.ts";

/**
 * Addresses of the brokers: the given ones, else the cluster that `strata dev` runs in this
 * directory or a parent, else the default port of broker 1 on this machine.
 */
export async function clusterAddresses(named: string | undefined): Promise<string[]> {
  if (named !== undefined && named.trim() !== "") {
    return named
      .split(",")
      .map((address) => address.trim())
      .filter((address) => address !== "");
  }
  return (await devClusterAddresses()) ?? [`${LOOPBACK}:${usualPorts(1).clientPort}`];
}

/** Addresses of the cluster that `strata dev` runs in this directory or a parent, if any. */
export async function devClusterAddresses(): Promise<string[] | undefined> {
  const top = parse(resolve(".")).root;
  for (let folder = resolve("."); ; folder = dirname(folder)) {
    const running = await findRunning(new DevDirectory(join(folder, DEV_DIRECTORY_NAME)));
    if (running !== undefined) {
      return running.plan.brokers.map(({ clientPort }) => `${LOOPBACK}:${clientPort}`);
    }
    if (folder === top) return undefined;
  }
}
