// A file of its own, because a process reads the system's CAs only once.
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import {
  canMakeCertificates,
  makeCertificates,
  pemOf,
} from "../../../kit/clusters/certificates.ts";
import { configuredStore } from "../../../kit/outside/configured-store.ts";

it.runIf(process.platform === "linux" && canMakeCertificates("the system's CAs"))(
  "trusts a store by the system's CAs",
  async () => {
    const directory = await mkdtemp(join(tmpdir(), "stratalog-system-ca-"));
    makeCertificates(directory);
    vi.stubEnv("SSL_CERT_FILE", join(directory, "ca.crt"));
    await writeFile(join(directory, "keys"), "AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b");
    const files = { cert: pemOf(directory, "broker.crt"), key: pemOf(directory, "broker.key") };
    const server = createServer(files, (_request, response) => response.end("bytes"));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const store = configuredStore({
      "remote.storage.url": "s3://logs",
      "remote.storage.endpoint": `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
      "remote.storage.keys.file": join(directory, "keys"),
    });
    onTestFinished(async () => {
      vi.unstubAllEnvs();
      await store.close();
      server.close().closeAllConnections();
      await rm(directory, { recursive: true });
    });
    const outcome = await store.get("a").then(() => "trusted", String);
    expect(outcome).toContain("trusted");
  },
);
