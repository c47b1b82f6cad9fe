import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { connect } from "node:http2";
import { BROKER_HEADER } from "@stratalog/protocol";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";

const NEW_SOCKETS = "net.client.socket";
/** Longer than the default of peer.handshake.timeout.ms. */
const BLOCK_MS = 2_500;
const EMPTY_MESSAGE = Buffer.alloc(5);

/** Calls broker 2 on a new connection to `entry`. The SDK would retry, and so hide a refusal. */
async function relayedStatus(entry: string): Promise<string> {
  const session = connect(`http://${entry}`);
  const call = session.request({
    ":method": "POST",
    ":path": "/stratalog.v1.AdminService/DescribeCluster",
    "content-type": "application/grpc",
    [BROKER_HEADER]: 2,
  });
  let status = "";
  for (const event of ["response", "trailers"])
    call.on(event, (fields) => (status = fields["grpc-message"]));
  await once(call.end(EMPTY_MESSAGE).resume(), "end");
  session.destroy();
  return decodeURIComponent(status);
}

it("a test cluster relays a call although the event loop is blocked during the handshake", async () => {
  await using cluster = await startTestCluster({ brokers: 2 });
  const status = relayedStatus(cluster.addresses[0]!);
  let hasBlocked = false;
  const blockAfterDial = (): void =>
    queueMicrotask(() => {
      if (!hasBlocked) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BLOCK_MS);
      hasBlocked = true;
    });
  subscribe(NEW_SOCKETS, blockAfterDial);
  onTestFinished(() => void unsubscribe(NEW_SOCKETS, blockAfterDial));
  expect(await status).toBe("OK");
  expect(hasBlocked).toBe(true);
});
