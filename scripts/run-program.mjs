// Node programs of the checks, each ended with everything that it started.
import { spawn } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { root, toolPath } from "./tools.mjs";

export { root };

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
export const VITEST = toolPath("vitest/vitest.mjs");

/** From the request to end until the end. */
const END_MS_MAX = 20_000;

/**
 * Runs a Node program; resolves to its exit code, whether its time was over and, when captured, what
 * it wrote. `stop` is an AbortSignal that kills the program. A caller that passes one handles Ctrl-C
 * itself; otherwise Ctrl-C ends both the program and this process.
 */
export function runProgram(args, { capture, timeoutMs, env = {}, stop }) {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, args, {
      cwd: root,
      stdio: capture ? ["ignore", "pipe", "pipe"] : ["ignore", "inherit", "inherit"],
      env: { ...process.env, ...env },
      // A group of its own: vitest leaves its workers behind, and they their brokers.
      detached: true,
    });
    const signalAll = (signal) => {
      const { pid } = child;
      if (pid === undefined) return;
      try {
        process.kill(-pid, signal);
      } catch {
        // All of them have ended.
      }
    };
    const passOn = (signal) => {
      signalAll(signal);
      // After the other programs have the signal too.
      setImmediate(() => process.exit(1));
    };
    const kill = () => signalAll("SIGKILL");
    if (stop === undefined) for (const name of ["SIGINT", "SIGTERM"]) process.once(name, passOn);
    else if (stop.aborted) kill();
    else stop.addEventListener("abort", kill);
    let output = "";
    child.stdout?.on("data", (chunk) => (output += chunk));
    child.stderr?.on("data", (chunk) => (output += chunk));
    // Remembered, since vitest catches the signal and ends with a code.
    let isOverdue = false;
    let timer = setTimeout(() => {
      isOverdue = true;
      signalAll("SIGTERM");
      timer = setTimeout(() => signalAll("SIGKILL"), END_MS_MAX);
    }, timeoutMs);
    child.on("close", (code, signal) => {
      clearTimeout(timer);
      for (const name of ["SIGINT", "SIGTERM"]) process.off(name, passOn);
      stop?.removeEventListener("abort", kill);
      if (isOverdue) kill();
      const why = isOverdue ? `ended at its limit of ${timeoutMs / 1000} s` : `ended by ${signal}`;
      if (isOverdue || signal !== null) output += `${why}\n`;
      if (!capture) process.stdout.write(output);
      resolve({ code: code ?? -1, isOverdue, output });
    });
  });
}
