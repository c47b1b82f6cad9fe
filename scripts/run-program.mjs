// Node programs of the checks, each ended with everything that it started.
import { spawn } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { endProcessTree, HAS_PROCESS_GROUPS } from "./process-tree.mjs";
import { root, toolPath } from "./tools.mjs";

/** The steps before the tests: a name and the arguments for Node. */
export const SETUP = {
  name: "set-up, build and types",
  args: [join(root, "scripts", "setup.mjs")],
};
export const LINT = {
  name: "lint",
  args: [toolPath("oxlint/bin/oxlint"), "--type-aware"],
};
export const FORMAT = {
  name: "format",
  args: [toolPath("@biomejs/biome/bin/biome"), "format"],
};
export const TEST_TOOL_TYPES = {
  name: "types of the test kit, the lab and the benchmarks",
  args: [toolPath("typescript/bin/tsc"), "-p", "tsconfig.test-tools.json"],
};
export const VITEST = toolPath("vitest/vitest.mjs");

const INTERRUPTIONS = ["SIGINT", "SIGTERM", "SIGHUP"];
/** An interruption can end a program before this process handles the same signal. */
const OWN_SIGNAL_WAIT_MS = 1_000;
/** For each running program that an interruption ends, the function that ends it. */
const interruptible = new Set();
let isInterrupted = false;

async function interrupt(signal) {
  // Ctrl-C arrives twice: from the terminal, and from npm.
  if (isInterrupted) return;
  isInterrupted = true;
  await Promise.all([...interruptible].map((end) => end(signal)));
  process.exit(1);
}

/**
 * Runs a Node program; resolves to its exit code, whether its time was over and, when captured, what
 * it wrote. `stop` is an AbortSignal that kills the program. A caller that passes one handles Ctrl-C
 * itself; otherwise Ctrl-C ends both the program and this process.
 * @param {string[]} args
 * @param {{ capture: boolean, timeoutMs: number, env?: NodeJS.ProcessEnv, stop?: AbortSignal }} options
 * @returns {Promise<{ code: number, isOverdue: boolean, output: string }>}
 */
export function runProgram(args, { capture, timeoutMs, env = {}, stop }) {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, args, {
      cwd: root,
      stdio: capture ? ["ignore", "pipe", "pipe"] : ["ignore", "inherit", "inherit"],
      env: { ...process.env, ...env },
      // A group of its own: vitest leaves its workers behind, and they their brokers.
      detached: HAS_PROCESS_GROUPS,
    });
    let ending = Promise.resolve();
    const end = (signal) => (ending = Promise.all([ending, endProcessTree(child.pid, signal)]));
    const kill = () => void end("SIGKILL");
    const onSignal = (signal) => void interrupt(signal);
    if (stop === undefined) {
      interruptible.add(end);
      for (const name of INTERRUPTIONS) process.on(name, onSignal);
    } else if (stop.aborted) kill();
    else stop.addEventListener("abort", kill);
    let output = "";
    child.stdout?.on("data", (chunk) => (output += chunk));
    child.stderr?.on("data", (chunk) => (output += chunk));
    // Remembered, since vitest catches the signal and ends with a code.
    let isOverdue = false;
    const timer = setTimeout(() => {
      isOverdue = true;
      void end("SIGTERM");
    }, timeoutMs);
    const finish = (code, signal) => {
      // This process is about to exit, and the caller must not start its next step.
      if (isInterrupted) return;
      clearTimeout(timer);
      interruptible.delete(end);
      for (const name of INTERRUPTIONS) process.off(name, onSignal);
      stop?.removeEventListener("abort", kill);
      const why = isOverdue ? `ended at its limit of ${timeoutMs / 1000} s` : `ended by ${signal}`;
      if (isOverdue || signal !== null) output += `${why}\n`;
      if (!capture) process.stdout.write(output);
      resolve({ code: code ?? -1, isOverdue, output });
    };
    child.on("exit", (code) => {
      // A worker that has died leaves orphans, which only their group still identifies.
      if (code > 0 && HAS_PROCESS_GROUPS && !isInterrupted && !isOverdue) void end("SIGTERM");
    });
    child.on("close", (code, signal) => {
      const waits = INTERRUPTIONS.includes(signal) ? [ending, sleep(OWN_SIGNAL_WAIT_MS)] : [ending];
      void Promise.all(waits).then(() => finish(code, signal));
    });
  });
}
