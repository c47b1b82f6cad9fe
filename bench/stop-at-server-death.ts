// Loaded before every benchmark. Without one of its servers, a run would hang or give wrong figures.
import process from "node:process";
import { killWithDescendants, livingProcesses } from "../scripts/process-tree.mjs";
import { onServerDeath } from "../test/kit/clusters/server-process.ts";

onServerDeath((report) => {
  console.error(`The benchmark has stopped, because ${report}`);
  const children = livingProcesses().filter(({ parent }) => parent === process.pid);
  for (const { pid } of children) killWithDescendants(pid);
  process.exit(1);
});
