import { silentLogger } from "@stratalog/base";
import { batchTasks, compressionTypeOf } from "@stratalog/record-batch";
import { FOREIGN_BATCHES } from "@stratalog/record-batch/testing";
import { describe, expect, it } from "vitest";
import { ThreadedRecoder } from "./threaded-recoder.ts";

const MIB = 1024 * 1024;

describe("the thread that recodes batches", () => {
  it("answers each task, and leaves the caller's bytes alone", async () => {
    const recoder = new ThreadedRecoder(silentLogger);
    const answers = await Promise.all(
      FOREIGN_BATCHES.map(async ({ bytes }) => {
        const batch = bytes.slice();
        const recoded = await recoder.recode(batch, MIB);
        expect(batch).toEqual(bytes);
        expect(compressionTypeOf(recoded, 0)).toBe("none");
        return recoded;
      }),
    );
    const own = FOREIGN_BATCHES.map(({ bytes }) => batchTasks.recode(bytes, MIB));
    expect(answers).toEqual(await Promise.all(own));
    await recoder.stop();
  });
});
