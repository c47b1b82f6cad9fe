import { CodedError } from "@stratalog/base";
import { expect, test } from "vitest";
import { BatchSends } from "./batch-sends.ts";
import type { SendResult } from "../core/send-result.ts";

test("each send gets its own outcome, in whatever order the outcomes come", async () => {
  const sends = new BatchSends("orders");
  const forwarded = (): Promise<SendResult> => {
    const result = Promise.withResolvers<SendResult>();
    sends.forward(result);
    return result.promise;
  };
  const promises = [sends.promise(), forwarded(), sends.promise(), forwarded(), sends.promise()];
  const [full, large] = [new CodedError("STORAGE_FULL", ""), new CodedError("CLOSED", "")];
  sends.onStored({ partition: 3 }, 7, 4, true);
  sends.onFailed(large, 2);
  sends.onStored({ partition: 3 }, 41, 3);
  sends.onFailed(full, 1);
  sends.onStored({ partition: 3 }, 40, 0);
  const place = { topic: "orders", partition: 3 };
  expect(await Promise.all(promises.map((one) => one.catch((error: unknown) => error)))).toEqual([
    { ...place, offset: 40n },
    full,
    large,
    { ...place, offset: 41n },
    { ...place, offset: 7n, duplicate: true },
  ]);
});
