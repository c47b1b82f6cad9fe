import { CodedError } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { BatchResults } from "./batch-results.ts";

describe("BatchResults", () => {
  it("gives the places in the order of the records, whatever order they come in", async () => {
    const results = new BatchResults("orders", 3);
    results.onStored({ partition: 1 }, 70, 2);
    results.onStored({ partition: 0 }, 5, 0);
    results.onStored({ partition: 0 }, 6, 1);
    expect(await results.settled).toEqual([
      { topic: "orders", partition: 0, offset: 5n },
      { topic: "orders", partition: 0, offset: 6n },
      { topic: "orders", partition: 1, offset: 70n },
    ]);
  });

  it("waits for every record and then fails with the first failure", async () => {
    const results = new BatchResults("orders", 3);
    let isSettled = false;
    results.settled.then(
      () => {},
      () => {
        isSettled = true;
      },
    );
    results.onFailed(new CodedError("STORAGE_FULL", "full"), 0);
    results.onFailed(new CodedError("THROTTLED", "busy"), 1);
    await Promise.resolve();
    expect(isSettled).toBe(false);
    results.onStored({ partition: 0 }, 1, 2);
    // One of the records is stored: the call had an effect.
    const failure = { code: "STORAGE_FULL", outcomeUnknown: true };
    await expect(results.settled).rejects.toMatchObject(failure);
  });
});
