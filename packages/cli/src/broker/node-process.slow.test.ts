import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";

const MODULE = new URL("../../dist/broker/node-process.js", import.meta.url);
const PROGRAM = `
  import { constants } from "node:perf_hooks";
  import { nodeProcess } from ${JSON.stringify(MODULE.href)};

  const alive = setInterval(() => {}, 10);
  const { shrinkHeap } = nodeProcess;
  for (const start of [shrinkHeap, shrinkHeap, shrinkHeap, () => Buffer.alloc(100e6)]) {
    await new Promise((resolve) => {
      new PerformanceObserver((list) => {
        const kinds = list.getEntries().map(({ detail }) => detail.kind);
        if (kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) resolve();
      }).observe({ type: "gc" });
      start();
    });
    // V8 frees buffers in the background. A young collection waits for that.
    gc({ type: "minor" });
  }
  clearInterval(alive);
`;

// This depends on V8's internals, so a new version of Node may break it.
it("shrinks the heap by incremental collections, and leaves later collections as they were", async () => {
  const flags = ["--trace-gc", "--expose-gc", "--no-memory-reducer", "--input-type=module"];
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, "-e", PROGRAM], {
    timeout: 30_000,
  });
  const collections = stdout.split("\n").filter((line) => line.includes("Mark-Compact"));
  expect(collections.map((line) => line.includes("(reduce)"))).toEqual([true, true, true, false]);
  for (const line of collections) expect(line).toContain("finalize incremental marking");
});
