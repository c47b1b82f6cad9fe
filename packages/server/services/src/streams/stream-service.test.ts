import { expect, it } from "vitest";
import { StreamService } from "./stream-service.ts";

/** Reads a key of an event store whose log begins at offset 5. */
function readAt(featureLevel: number) {
  const topic = { name: "bank", partitions: [{}], config: { "index.keys": "true" } };
  const keys = { read: () => Promise.resolve({ batches: [], revision: "none" }) };
  const service = new StreamService({
    finder: {
      featureLevel,
      topic: () => topic,
      checkRestored() {},
      findParts: () => ({ replica: { bounds: { logStartOffset: 5 } }, keys }),
    },
    access: { demand() {} },
    quotas: { charge() {} },
    metrics: { fetched() {} },
  });
  return service.read({ topic: "bank", key: Uint8Array.of(1), direction: "forwards" }, {});
}

it("refuses a store that has lost records only at a level at which that can be accepted", async () => {
  expect(await readAt(10)).toMatchObject({ revision: "none" });
  await expect(readAt(11)).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
});
