import { expect, it } from "vitest";
import { StreamService } from "./stream-service.ts";

/** Reads a key of an event store whose log begins at offset 5. */
function read() {
  const topic = { name: "bank", partitions: [{}], config: { "index.keys": "true" } };
  const keys = { read: () => Promise.resolve({ batches: [], revision: "none" }) };
  const service = new StreamService({
    finder: {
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

it("refuses a store that has lost records", async () => {
  await expect(read()).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
});
