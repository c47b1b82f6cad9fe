import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { StreamService } from "./stream-service.ts";

/** Reads a key of an event store whose log begins at offset 5. */
function readAt(featureLevel: number, warnings: string[] = []) {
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
    accessHost: {
      logger: { warn: (_fields, text) => warnings.push(text) },
      time: { clock: new ManualTime() },
    },
  });
  return service.read({ topic: "bank", key: Uint8Array.of(1), direction: "forwards" }, {});
}

it("refuses a store that has lost records only at a level at which that can be accepted", async () => {
  const warnings = [];
  expect(await readAt(10, warnings)).toMatchObject({ revision: "none" });
  expect(warnings).toEqual([expect.stringContaining("from feature level 11")]);
  await expect(readAt(11)).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
});
