// These depend on the internals of V8 and Node, so a new version may break them.
import { execFile } from "node:child_process";
import { isBuiltin } from "node:module";
import { promisify } from "node:util";
import { DEADLINES } from "@stratalog/base/testing";
import { expect, it } from "vitest";

const MODULE = new URL("../../dist/broker/process-memory.js", import.meta.url);
const IMPORT = `import { MEMORY_STEPS } from ${JSON.stringify(MODULE.href)};`;
const hasFfi = isBuiltin("node:ffi");
const hasGlibc = "glibcVersionRuntime" in process.report.getReport().header;

function run(program: string, ...flags: string[]) {
  const args = [...flags, "--expose-gc", "--input-type=module", "-e", IMPORT + program];
  return promisify(execFile)(process.execPath, args, { timeout: DEADLINES.waitMs });
}

it("starts incremental collections, which keep optimised code", async () => {
  const program = `
    import { constants } from "node:perf_hooks";
    const alive = setInterval(() => {}, 10);
    for (let count = 0; count < 3; count++) {
      await new Promise((resolve) => {
        new PerformanceObserver((list) => {
          const kinds = list.getEntries().map(({ detail }) => detail.kind);
          if (kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) resolve();
        }).observe({ type: "gc" });
        MEMORY_STEPS.collect();
      });
      // V8 frees buffers in the background. A young collection waits for that.
      gc({ type: "minor" });
    }
    clearInterval(alive);
  `;
  const { stdout } = await run(program, "--trace-gc", "--no-memory-reducer");
  const collections = stdout.split("\n").filter((line) => line.includes("Mark-Compact"));
  expect(collections.map((line) => line.includes("(reduce)"))).toEqual([false, false, false]);
  for (const line of collections) expect(line).toContain("finalize incremental marking");
});

it.runIf(hasFfi && hasGlibc)("gives back the freed memory between live buffers", async () => {
  const program = `
    let buffers = Array.from({ length: 4_000 }, () => Buffer.alloc(50_000, 1));
    buffers = buffers.filter((_, at) => at % 100 === 99);
    gc();
    gc();
    const before = process.memoryUsage.rss();
    MEMORY_STEPS.trim();
    console.log(before - process.memoryUsage.rss(), buffers.length);
  `;
  expect(Number.parseInt((await run(program)).stdout, 10)).toBeGreaterThan(100e6);
});

const WITHOUT_GLIBC = `
  const { emitWarning } = process;
  process.emitWarning = () => {};
  const ffi = process.getBuiltinModule("node:ffi");
  process.emitWarning = emitWarning;
  if (ffi) ffi.dlopen = ((open) => (_name, signatures) => open("libnone.so", signatures))(ffi.dlopen);
`;

it.each([
  ["as it is", "", []],
  ["without node:ffi", "", hasFfi ? ["--no-experimental-ffi"] : []],
  ["without glibc", WITHOUT_GLIBC, []],
])("trims in silence on this Node %s, and lets later warnings through", async (_, setUp, flags) => {
  const program = `${setUp} MEMORY_STEPS.trim(); MEMORY_STEPS.trim(); process.emitWarning("later");`;
  const { stderr } = await run(program, ...flags);
  expect(stderr.match(/\w*Warning: .*/g)).toEqual(["Warning: later"]);
});
