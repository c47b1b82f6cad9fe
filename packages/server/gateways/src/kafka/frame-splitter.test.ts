import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, it } from "vitest";
import { FrameSplitter } from "./frame-splitter.ts";

setFlagsFromString("--expose-gc");
const collectGarbage: () => void = runInNewContext("gc");

it("keeps no request in memory after it has passed the request on", async () => {
  const frames: WeakRef<Uint8Array>[] = [];
  const splitter = new FrameSplitter({
    limit: () => ({ maxBytes: 1_000_000, name: "the limit" }),
    onFrame: (frame) => void frames.push(new WeakRef(frame)),
  });
  const request = Buffer.alloc(4 + 100_000);
  request.writeInt32BE(100_000);
  splitter.push(request);
  // A WeakRef holds its target until the turn of the event loop ends.
  await setImmediate();
  collectGarbage();
  expect(frames.map((frame) => frame.deref()?.length)).toEqual([undefined]);
  expect(splitter.heldBytes).toBe(0);
});
