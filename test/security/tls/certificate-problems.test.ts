// What a broker says at its start of a certificate that others will refuse.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { expect, it, onTestFinished } from "vitest";
import {
  canMakeCertificates,
  makeCertificates,
  replaceBrokerCertificate,
  tlsSettings,
} from "../../kit/clusters/certificates.ts";

/** The problems that a broker warns of, by the port that it warns for. */
async function problemsAtStart(directory: string): Promise<readonly unknown[]> {
  const settings = {
    "node.id": 1,
    "data.dir": join(directory, "data"),
    seeds: "1@localhost:1",
    "listeners.client.port": 0,
    "listeners.peer.port": 0,
    "listeners.peer.advertised.host": "localhost",
    "listeners.http.port": 0,
    ...tlsSettings("peer", directory, "required"),
    ...tlsSettings("client", directory, "none"),
  };
  const flags = Object.entries(settings).map(([name, value]) => `${name}=${value}`);
  const config = loadBrokerConfig({ flags });
  const found: unknown[] = [];
  const logger = {
    ...silentLogger,
    warn: (fields: object) => {
      if ("problems" in fields) found.push(fields.problems);
    },
    child: () => logger,
  };
  const broker = await startBroker(nodeEnvironment(config, { logger }), config);
  await broker.stop();
  return found;
}

it.skipIf(!canMakeCertificates("certificates that others refuse"))(
  "a broker says at its start why others will refuse its certificate",
  async () => {
    const directory = await mkdtemp(join(tmpdir(), "stratalog-certificate-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    makeCertificates(directory);
    expect(await problemsAtStart(directory)).toEqual([]);
    replaceBrokerCertificate(directory, { purposes: "serverAuth", days: 0 });
    const expired = expect.stringMatching(/^it has expired: /);
    expect(await problemsAtStart(directory)).toEqual([
      [
        "it lacks the purpose clientAuth (extendedKeyUsage)",
        expired,
        expect.stringContaining("Host: localhost. is not cert's CN"),
      ],
      [expired],
    ]);
  },
);
