import { execFileSync } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { repositoryRoot } from "../../kit/skips.ts";
import { canMakeCertificates } from "../../kit/clusters/certificates.ts";

it.skipIf(!canMakeCertificates("make-certs beside other settings of openssl"))(
  "make-certs takes no extensions from the settings of the machine's openssl",
  async () => {
    const directory = await mkdtemp(join(tmpdir(), "stratalog-make-certs-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    const settings = join(directory, "openssl.cnf");
    const lines = ["[req]", "distinguished_name=d", "x509_extensions=e", "[d]", "[e]"];
    await writeFile(settings, [...lines, "nsComment=of the machine"].join("\n"));
    const program = join(repositoryRoot, "cluster/make-certs.mjs");
    const env = { ...process.env, OPENSSL_CONF: settings };
    execFileSync(process.execPath, [program, directory], { env, stdio: "pipe" });
    for (const name of ["ca.crt", "broker.crt"]) {
      const args = ["x509", "-in", join(directory, name), "-noout", "-text"];
      const text = execFileSync("openssl", args, { encoding: "utf8" });
      expect(text.match(/X509v3 Basic Constraints/g)).toHaveLength(1);
      expect(text).not.toContain("of the machine");
    }
  },
);
