import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { repositoryRoot } from "../../skips.ts";
import { NAMESPACE, RELEASE } from "./api-server.ts";
import type { Programs } from "./programs.ts";

/** The domain under which each pod of the release has its name. */
export const DOMAIN = `${RELEASE}-brokers.${NAMESPACE}.svc.cluster.local`;

/** The keys of the Secret for TLS. */
export type TlsSecret = Readonly<Record<"tls.crt" | "tls.key" | "ca.crt", string>>;

/** Makes a new certificate for the brokers, as docs/operations/kubernetes.md does. The authority stays. */
export async function issueCertificate(
  programs: Programs,
  moreHosts: readonly string[] = [],
): Promise<TlsSecret> {
  const folder = join(programs.directory, "certs");
  const hosts = [`*.${DOMAIN}`, `${RELEASE}.${NAMESPACE}.svc.cluster.local`, ...moreHosts];
  const script = join(repositoryRoot, "cluster/make-certs.mjs");
  const named = hosts.flatMap((host) => ["--host", host]);
  await programs.run([process.execPath, script, folder, "--replace", ...named]);
  const read = (name: string): Promise<string> => readFile(join(folder, name), "utf8");
  return {
    "tls.crt": await read("broker.crt"),
    "tls.key": await read("broker.key"),
    "ca.crt": await read("ca.crt"),
  };
}
