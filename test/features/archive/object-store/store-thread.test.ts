// The S3 adapter in its thread, against a small server with TLS.
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import type { ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import {
  canMakeCertificates,
  makeCertificates,
  pemOf,
} from "../../../kit/clusters/certificates.ts";
import { configuredStore } from "../../../kit/outside/configured-store.ts";

describe.skipIf(!canMakeCertificates("an object store with TLS"))("a store with TLS", () => {
  let directory: string;
  let server: Server;
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "stratalog-store-tls-"));
    makeCertificates(directory);
    await writeFile(join(directory, "keys"), "AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b");
    const files = { cert: pemOf(directory, "broker.crt"), key: pemOf(directory, "broker.key") };
    server = createServer(files, (request, response) => {
      if (request.url !== "/logs/hangs") response.end("bytes");
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
  });
  afterAll(async () => {
    server.close().closeAllConnections();
    await rm(directory, { recursive: true });
  });

  function open(files: { readonly keys: string; readonly ca?: string }) {
    const store = configuredStore({
      "remote.storage.url": "s3://logs",
      "remote.storage.endpoint": `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
      "remote.storage.keys.file": join(directory, files.keys),
      ...(files.ca && { "remote.storage.ca.file": join(directory, files.ca) }),
    });
    onTestFinished(() => store.close());
    return store;
  }

  it("is believed only with its authority", async () => {
    expect(await open({ keys: "keys", ca: "ca.crt" }).get("a")).toHaveLength(5);
    await expect(open({ keys: "keys" }).get("a")).rejects.toThrow("certificate and the CA file");
  });

  it("is not opened without the files that its settings name", () => {
    expect(() => open({ keys: "missing" })).toThrow("cannot read remote.storage.keys.file");
    expect(() => open({ keys: "keys", ca: "missing" })).toThrow("cannot read remote.storage.ca");
  });

  it.each(["abort", "close"])("loses a request that hangs at its %s", async (end) => {
    const store = open({ keys: "keys", ca: "ca.crt" });
    const caller = new AbortController();
    const outcome = store.get("hangs", undefined, caller.signal).catch((error: unknown) => error);
    const [, response] = (await once(server, "request")) as [unknown, ServerResponse];
    const closed = once(response, "close");
    if (end === "abort") caller.abort({ end });
    else await store.close();
    expect(await outcome).toMatchObject(end === "abort" ? { end } : { name: "StoreFailure" });
    await closed;
  });
});
