// Where an operator learns of a certificate that expires, and of a renewal that has failed.
import { X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";
import { canMakeCertificates, tlsSettings } from "../../kit/clusters/certificates.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { issue, issueAuthority } from "../../kit/clusters/test-authority.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

it.skipIf(!canMakeCertificates("the expiry of certificates"))(
  "health, metrics and `broker --check` report a certificate until it is renewed",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "stratalog-expiry-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const by = issueAuthority();
    const { cert, key } = issue({ by, days: [-300, 5.5] });
    const [certFile, caFile] = [join(folder, "broker.crt"), join(folder, "ca.crt")];
    writeFileSync(certFile, cert);
    writeFileSync(join(folder, "broker.key"), key);
    writeFileSync(caFile, by.cert);
    const [port] = await freePorts(1);
    const tls = tlsSettings("client", folder, "none");
    const cluster = await startTestCluster({ settings: { ...tls, "listeners.http.port": port } });
    onTestFinished(() => cluster.stop());
    const metrics = async () => await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    const health = () =>
      runStrata(
        `cluster health --wait 20 --brokers ${cluster.addresses[0]} --tls-ca ${caFile}`,
        {},
      );

    const warning = `broker 1: the certificate "CN=broker" in ${certFile} expires in 5 days`;
    expect(await health()).toMatchObject({
      stdout: "healthy\n",
      stderr: expect.stringContaining(warning),
    });
    const seconds = Date.parse(new X509Certificate(cert).validTo) / 1_000;
    expect(await metrics()).toContain(
      `certificate_expiry_timestamp_seconds{file="${certFile}"} ${seconds}`,
    );
    const flags = Object.entries({ "node.id": 1, "data.dir": folder, ...tls }).map(
      (pair) => `--set ${pair.join("=")}`,
    );
    expect((await runStrata(`broker --check ${flags.join(" ")}`, {})).stderr).toContain(warning);

    writeFileSync(certFile, issue({ by, key, days: [-300, -1] }).cert);
    await expect.poll(metrics).toContain(`certificate_renewal_refused{file="${certFile}"} 1`);
    expect((await health()).stderr).toMatch(/still uses the previous contents .* it has expired/);

    writeFileSync(certFile, issue({ by, key }).cert);
    await expect.poll(metrics).toContain(`certificate_expiring{file="${certFile}"} 0`);
    expect((await health()).stderr).not.toContain(certFile);
  },
);
