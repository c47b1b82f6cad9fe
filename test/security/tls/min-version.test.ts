import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";
import {
  canMakeCertificates,
  makeCertificates,
  pemOf,
  tlsSettings,
} from "../../kit/clusters/certificates.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { RawConnection } from "../../kit/clusters/raw-connection.ts";

it.skipIf(!canMakeCertificates("tls.min.version"))(
  "the client and HTTP ports take TLS 1.2 if tls.min.version allows it",
  async () => {
    const folder = await mkdtemp(join(tmpdir(), "stratalog-tls-version-"));
    onTestFinished(() => rm(folder, { recursive: true }));
    makeCertificates(folder);
    const [client, external, http] = await freePorts(3);
    const settings = {};
    for (const [name, port] of Object.entries({ client, external, http })) {
      Object.assign(settings, tlsSettings(name, folder, "none"), {
        [`listeners.${name}.port`]: port,
        [`listeners.${name}.tls.min.version`]: "TLSv1.2",
      });
    }
    await using _cluster = await startTestCluster({ settings });
    const old = { ca: pemOf(folder, "ca.crt"), maxVersion: "TLSv1.2" } as const;
    for (const port of [client, external])
      expect(await new RawConnection(port, old).reach(1)).toBe(1);
    const check = get(`https://127.0.0.1:${http}/readyz`, { ...old, agent: false });
    const [response] = await once(check, "response");
    expect(response.resume().statusCode).toBe(200);
  },
);
