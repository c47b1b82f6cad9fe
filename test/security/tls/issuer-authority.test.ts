// The keys of an OAuth issuer whose certificate comes from a private authority.
import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { present, silentLogger } from "@stratalog/base";
import { loadBrokerConfig, nodeEnvironment } from "@stratalog/broker";
import { expect, it, onTestFinished } from "vitest";
import { canMakeCertificates, makeCertificates, pemOf } from "../../kit/clusters/certificates.ts";

it.skipIf(!canMakeCertificates("an issuer with a private authority"))(
  "loads an issuer's keys under the configured authority, and under no other",
  async () => {
    const folder = await mkdtemp(join(tmpdir(), "stratalog-issuer-"));
    onTestFinished(() => rm(folder, { recursive: true }));
    const [ours, theirs] = [join(folder, "ours"), join(folder, "theirs")];
    for (const directory of [ours, theirs]) makeCertificates(directory);
    const { publicKey, privateKey } = generateKeyPairSync("ed25519");
    const server = createServer(
      { cert: pemOf(ours, "broker.crt"), key: pemOf(ours, "broker.key") },
      (_, response) =>
        response.end(JSON.stringify({ keys: [publicKey.export({ format: "jwk" })] })),
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const signed = [{ alg: "EdDSA" }, { iss: "i", aud: "a", sub: "shop", exp: 4_000_000_000 }]
      .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
      .join(".");
    const token = `${signed}.${sign(null, Buffer.from(signed), privateKey).toString("base64url")}`;
    const open = (...more: readonly string[]) => {
      const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/keys`;
      const oauth = ["issuer=i", "audience=a", `jwks.url=${url}`, ...more];
      const flags = ["node.id=1", "data.dir=d", ...oauth.map((each) => `access.oauth.${each}`)];
      const config = loadBrokerConfig({ flags });
      const environment = nodeEnvironment(config, { logger: silentLogger });
      return environment.openTokenIssuer(present(config.access.oauth, "the issuer"));
    };

    const trusting = open(`jwks.ca.file=${join(ours, "ca.crt")}`);
    expect(await trusting.verify(token)).toMatchObject({ user: "shop" });
    for (const issuer of [open(), open(`jwks.ca.file=${join(theirs, "ca.crt")}`)]) {
      await expect(issuer.verify(token)).rejects.toMatchObject({ retriable: true });
    }
    expect(() => open(`jwks.ca.file=${join(ours, "broker.key")}`)).toThrow("has no certificate");
  },
);
