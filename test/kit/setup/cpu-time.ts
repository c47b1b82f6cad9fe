// Vitest runs this before each test file. It measures the CPU time of the file's imports, hooks and
// tests, and of the programs that they start.
import { aroundAll } from "vitest";
import { cpuMsWithDescendants } from "../../../scripts/process-tree.mjs";

// Earlier files may have run in the same process.
const startMs = cpuMsWithDescendants();

// oxlint-disable-next-line no-empty-pattern -- Vitest reads the names of fixtures from the pattern.
aroundAll(async (runFile, {}, file) => {
  await runFile();
  const endMs = cpuMsWithDescendants();
  if (startMs === undefined || endMs === undefined) return;
  Object.assign(file.meta, { cpuMs: endMs - startMs });
});
