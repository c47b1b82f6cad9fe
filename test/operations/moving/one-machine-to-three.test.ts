// Runs in real containers, so only with STRATALOG_REQUIRE=docker. The three hosts are loopback
// addresses that share one engine, behind a stand-in for ssh.
import { once } from "node:events";
import { type AddressInfo, createConnection, createServer } from "node:net";
import { pipeline } from "node:stream";
import { DEADLINES } from "@stratalog/base/testing";
import { expect, onTestFinished, test } from "vitest";
import { execute } from "../../kit/compose/engine.ts";
import { hasComposePlugin, testImage } from "../../kit/compose/test-image.ts";
import { FakeS3 } from "../../kit/faults/fake-s3.ts";
import { RunningApplication } from "../../kit/loads/running-application.ts";
import { addressesOf, host, MovingReader } from "./moving-reader.ts";

/** Containers on a bridge cannot reach loopback, so the store gets the gateway of a new network. */
async function endpointForContainers(s3: FakeS3): Promise<string> {
  const network = `moving-store-${process.pid}`;
  await execute(["docker", "network", "create", network]);
  // Brokers still connect after the store has stopped, when it no longer knows its port.
  const port = Number(new URL(s3.endpoint).port);
  const forwarder = createServer((client) => {
    const store = createConnection(port, "127.0.0.1");
    pipeline(client, store, client, () => {});
  });
  onTestFinished(async () => {
    forwarder.close();
    await execute(["docker", "network", "rm", network]);
  });
  const format = "--format={{(index .IPAM.Config 0).Gateway}}";
  const gateway = (await execute(["docker", "network", "inspect", format, network])).trim();
  await once(forwarder.listen(0, gateway), "listening");
  return `http://${gateway}:${(forwarder.address() as AddressInfo).port}`;
}

test.skipIf(!hasComposePlugin("the move from one machine to three"))(
  "a deployment moves from one machine to three as the manual says, and its application continues",
  async () => {
    await using s3 = await FakeS3.start();
    const endpoint = await endpointForContainers(s3);
    const reader = new MovingReader(await testImage());
    const machine = host(9);
    await reader.deploy(`--address ${machine}`, s3, endpoint);
    const published = [9095, 9096, 9097].map((port) => `${machine}:${port}`);
    await using application = await RunningApplication.start(reader.options(published));

    await reader.stopAndCopy(application);

    await application.redeploy(reader.options(addressesOf(1, 2, 3)));
    await application.keepsWorking();
    await reader.run("cd ../production-old && docker compose down -v");
    await application.finish();
    expect(application.failedSends).toEqual([]);
    await reader.expectBackupGoesOn(addressesOf(1, 2, 3));
    expect(await reader.run("strata cluster health 2>&1")).not.toContain("machine");
  },
  DEADLINES.longTestMs,
);
