import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createSecureServer } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineTimers, silentLogger } from "@stratalog/base";
import { type ClientTls, connect } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { BulkChannel } from "../../../packages/client/src/grpc/bulk-channel.ts";
import { CONSUME } from "../../../packages/client/src/grpc/bulk-methods.ts";
import { canMakeCertificates, makeCertificates, pemOf } from "../../kit/clusters/certificates.ts";

let directory = "";

/**
 * Whether a client makes a request of a server with this certificate at 127.0.0.1. The call ends
 * with the server's answer or with the refusal of its certificate, so it needs no short timeout.
 */
async function asks(tls: Partial<ClientTls>): Promise<boolean> {
  const cert = pemOf(directory, "broker.crt");
  const server = createSecureServer({ cert, key: pemOf(directory, "broker.key") });
  let wasAsked = false;
  server.on("stream", (stream) => {
    wasAsked = true;
    const unimplemented = { "content-type": "application/grpc", "grpc-status": "12" };
    const message = { "grpc-message": "no such method" };
    stream.respond({ ":status": 200, ...unimplemented, ...message }, { endStream: true });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  const port = typeof address === "object" && address !== null ? address.port : 0;
  const brokers = [`127.0.0.1:${port}`];
  const ca = pemOf(directory, "ca.crt");
  const client = connect({ brokers, tls: { ca, ...tls }, logger: silentLogger });
  const error = await client
    .admin()
    .describeCluster()
    .catch((thrown) => thrown);
  await client.close();
  server.close();
  expect(error).toBeInstanceOf(Error);
  if (!wasAsked) expect(error.details.subcode, error.message).toBe("untrusted-certificate");
  if (!wasAsked) expect(error.message).toContain("tls.serverName");
  return wasAsked;
}

describe.skipIf(!canMakeCertificates("identities of brokers"))("a client over TLS", () => {
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "stratalog-tls-"));
  });

  afterAll(() => rm(directory, { recursive: true, force: true }));

  it("names the scheme https on its streams, as some proxies require", async () => {
    makeCertificates(directory);
    const [ca, cert, key] = ["ca.crt", "broker.crt", "broker.key"].map((name) =>
      pemOf(directory, name),
    );
    const server = createSecureServer({ cert, key }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const address = `127.0.0.1:${server.address().port}`;
    const options = { address, tls: { ca }, timers: machineTimers, logger: silentLogger };
    const channel = new BulkChannel(CONSUME, options);
    channel.open({ onMessage() {}, onEnd() {} });
    const [stream, headers] = await once(server, "stream");
    stream.on("error", () => {});
    channel.close();
    server.close();
    expect(headers[":scheme"]).toBe("https");
  });

  it("asks nothing of a server whose certificate is for another host than its address", async () => {
    makeCertificates(directory, ["127.0.0.1"]);
    expect(await asks({})).toBe(true);
    expect(await asks({ serverName: "brokers.test" })).toBe(false);
    makeCertificates(directory, ["brokers.test", "brokers.invalid", "127.0.0.2"]);
    expect(await asks({})).toBe(false);
    expect(await asks({ serverName: "brokers.test" })).toBe(true);
  });
});
