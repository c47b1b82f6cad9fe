import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { cpuMsWithDescendants, killWithDescendants } from "../../../scripts/process-tree.mjs";

const WORK_MS = 300;
/** Linux rounds each of a process's times down to a hundredth of a second. */
const ROUNDING_MS = 40;
/** A program that computes, says so, and stays. */
const WORK = `
  const usedMs = ({ user, system } = process.cpuUsage()) => (user + system) / 1000;
  while (usedMs() < ${WORK_MS});
  console.log("done");
  setInterval(() => {}, 1000);`;
const PARENT_OF_WORK = `
  child_process.spawn(process.execPath, ["-e", ${JSON.stringify(WORK)}], { stdio: "inherit" });`;

function descendantsMs(): number {
  const { user, system } = process.cpuUsage();
  return cpuMsWithDescendants() - (user + system) / 1000;
}

async function startWork(source: string) {
  const child = spawn(process.execPath, ["-e", source]);
  onTestFinished(() => {
    if (child.signalCode === null) killWithDescendants(child.pid);
  });
  await once(child.stdout, "data");
  return child;
}

const onLinux = it.runIf(process.platform === "linux");

onLinux("a child's CPU time counts once, whether it runs or was killed", async () => {
  const startMs = descendantsMs();
  const child = await startWork(WORK);
  const runningMs = descendantsMs() - startMs;
  child.kill("SIGKILL");
  await once(child, "exit");
  const killedMs = descendantsMs() - startMs;
  expect(Math.min(runningMs, killedMs)).toBeGreaterThan(WORK_MS - ROUNDING_MS);
  expect(killedMs).toBeLessThan(1.5 * runningMs);
});

onLinux("the CPU time of a child's child counts", async () => {
  const startMs = descendantsMs();
  await startWork(PARENT_OF_WORK);
  expect(descendantsMs() - startMs).toBeGreaterThan(WORK_MS - ROUNDING_MS);
});
