import { once } from "node:events";
import { constants, createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { describe, expect, it, onTestFinished } from "vitest";
import { createServiceClient } from "./dial.ts";
import { callUnary } from "./unary-call.ts";

describe("a call whose stream the server resets", () => {
  it.each([
    ["had no effect if the stream was refused", constants.NGHTTP2_REFUSED_STREAM, false],
    ["may have had an effect otherwise", constants.NGHTTP2_CANCEL, true],
  ])("%s", async (_claim, resetCode, outcomeUnknown) => {
    const server = createServer().on("stream", (stream) => {
      stream.on("error", () => {}).close(resetCode);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const client = createServiceClient("MetadataService", { address });
    onTestFinished(() => {
      client.close();
      server.close();
    });
    const call = callUnary(client.getMetadata.bind(client), {}, { deadlineMs: Infinity });
    await expect(call).rejects.toMatchObject({ outcomeUnknown });
  });
});
