import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { canRun, repositoryRoot } from "../skips.ts";

/** Whether certificates can be made here. */
export function canMakeCertificates(name: string): boolean {
  return canRun({
    need: "openssl",
    isMet: spawnSync("openssl", ["version"]).status === 0,
    name,
    reason: "openssl is not installed",
  });
}

const LOOPBACK = ["127.0.0.1", "localhost"];

/** Makes, or renews, the certificates of a directory with the project's own command. */
export function makeCertificates(directory: string, names: readonly string[] = LOOPBACK): void {
  const program = join(repositoryRoot, "cluster/make-certs.mjs");
  const hosts = names.flatMap((name) => ["--host", name]);
  execFileSync(process.execPath, [program, directory, "--replace", ...hosts], { stdio: "pipe" });
}

/** Makes `user-NAME.crt` and its key under the authority of a directory. */
export function makeUserCertificate(directory: string, user: string): void {
  const program = join(repositoryRoot, "cluster/make-certs.mjs");
  execFileSync(process.execPath, [program, directory, "--user", user], { stdio: "pipe" });
}

/** Replaces the brokers' certificate of a directory by one of the same authority. */
export function replaceBrokerCertificate(
  directory: string,
  changes: { readonly purposes?: string; readonly days?: number },
): void {
  const { purposes = "serverAuth,clientAuth", days = 2 } = changes;
  const at = (name: string): string => join(directory, name);
  const openssl = (...args: readonly string[]): void => {
    execFileSync("openssl", args, { stdio: "pipe" });
  };
  const extensions = [`extendedKeyUsage=${purposes}`, "subjectAltName=IP:127.0.0.1"];
  writeFileSync(at("broker.ext"), extensions.join("\n"));
  const request = ["-key", at("broker.key"), "-subj", "/CN=broker", "-out", at("broker.csr")];
  openssl("req", "-new", ...request);
  const authority = ["-CA", at("ca.crt"), "-CAkey", at("ca.key"), "-CAcreateserial"];
  const result = ["-days", `${days}`, "-extfile", at("broker.ext"), "-out", at("broker.crt")];
  openssl("x509", "-req", "-in", at("broker.csr"), ...authority, ...result);
}

/** The contents of a file of the directory. */
export function pemOf(directory: string, name: string): string {
  return readFileSync(join(directory, name), "utf8");
}

/** Settings that encrypt a listener with a directory's certificates. */
export function tlsSettings(
  listener: "client" | "external" | "http" | "kafka" | "kafka.external" | "peer",
  directory: string,
  clientAuth: "none" | "optional" | "required",
): Record<string, string> {
  const prefix = `listeners.${listener}.tls`;
  return {
    [`${prefix}.cert.file`]: join(directory, "broker.crt"),
    [`${prefix}.key.file`]: join(directory, "broker.key"),
    [`${prefix}.ca.file`]: join(directory, "ca.crt"),
    [`${prefix}.client.auth`]: clientAuth,
  };
}
