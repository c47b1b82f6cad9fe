import zlib from "node:zlib";
import { afterEach, expect, it, vi } from "vitest";
import { keepsZstdContexts } from "./zstd.ts";

const TEXT = new TextEncoder().encode("an event, ".repeat(1_000));

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
});

it("trusts only the versions of Node that are known to free a context after its call", () => {
  const versions = ["22.15.0", "22.22.3", "23.11.0", "24.9.0", "24.16.0", "25.0.0", "26.0.0"];
  expect(versions.filter((each) => !keepsZstdContexts(each))).toEqual(["24.16.0", "26.0.0"]);
});

it.runIf("zstdCompressSync" in zlib).each([
  ["WebAssembly on Node 22", "22.22.0", {}, 0],
  ["zlib on Node 26", "26.0.0", {}, 2],
  ["zlib if WebAssembly cannot start", "22.22.0", { WebAssembly: {} }, 2],
])("a thread that bounds its memory uses %s", async (_what, node, globals, zlibCalls) => {
  vi.resetModules();
  const { boundZstdMemory, loadBlockCodec } = await import("../index.ts");
  const earlier = (await loadBlockCodec()).compress(TEXT);
  vi.spyOn(process, "versions", "get").mockReturnValue({ ...process.versions, node });
  for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value);
  await boundZstdMemory();

  const spies = [vi.spyOn(zlib, "zstdCompressSync"), vi.spyOn(zlib, "zstdDecompressSync")];
  const codec = await loadBlockCodec();
  expect(codec.compress(TEXT).length).toBeLessThan(100);
  expect(codec.decompress(earlier, TEXT.length)).toEqual(TEXT);
  expect(spies.flatMap((spy) => spy.mock.calls).length).toBe(zlibCalls);
});
