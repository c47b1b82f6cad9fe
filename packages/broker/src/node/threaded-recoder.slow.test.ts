import { silentLogger } from "@stratalog/base";
import { batchTasks, compressionTypeOf } from "@stratalog/record-batch";
import { FOREIGN_BATCHES } from "@stratalog/record-batch/testing";
import { describe, expect, it } from "vitest";
import { ThreadedRecoder } from "./threaded-recoder.ts";

/** Runs the thread from source, which Node 20 does not load by itself. */
const module = new URL(
  `data:text/javascript,${encodeURIComponent(`
    import { register } from ${JSON.stringify(import.meta.resolve("tsx/esm/api"))};
    register();
    await import(${JSON.stringify(new URL("recoder-thread.ts", import.meta.url))});
  `)}`,
);
const options = { execArgv: ["--conditions=@stratalog/source"] };
const MIB = 1024 * 1024;

describe("the thread that recodes batches", () => {
  it("answers each task, and leaves the caller's bytes alone", async () => {
    const recoder = new ThreadedRecoder(silentLogger, module, options);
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

  it("fails its tasks when it ends, and starts again with the next one", async () => {
    const recoder = new ThreadedRecoder(silentLogger, module, options);
    const [{ bytes } = { bytes: new Uint8Array(0) }] = FOREIGN_BATCHES;
    const lost = expect(recoder.recode(bytes, MIB)).rejects.toMatchObject({ code: "THROTTLED" });
    await recoder.stop();
    await lost;
    expect(compressionTypeOf(await recoder.recode(bytes, MIB), 0)).toBe("none");
    await recoder.stop();
  });
});
