import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";
import { RawConnection } from "../../kit/clusters/raw-connection.ts";

const NEW_SOCKETS = "net.client.socket";
/** Longer than the default of peer.handshake.timeout.ms. */
const BLOCK_MS = 2_500;

it("a test cluster relays a call although the event loop is blocked during the handshake", async () => {
  await using cluster = await startTestCluster({ brokers: 2 });
  // The SDK would retry, and so hide a refusal.
  const entry = new RawConnection(Number(cluster.addresses[0].split(":")[1]));
  let hasBlocked = false;
  const blockAfterDial = (): void =>
    queueMicrotask(() => {
      if (!hasBlocked) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BLOCK_MS);
      hasBlocked = true;
    });
  subscribe(NEW_SOCKETS, blockAfterDial);
  onTestFinished(() => void unsubscribe(NEW_SOCKETS, blockAfterDial));
  expect(await entry.reach(2)).toBe(2);
  expect(hasBlocked).toBe(true);
});
