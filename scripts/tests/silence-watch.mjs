// Finds the test files that no timeout of vitest can end: those that hang while they load, or whose
// event loop is blocked. test/kit/setup/steps.ts reports their steps.
import process from "node:process";
import { requiredNeeds } from "./needs.mjs";

/** Tests with these needs build images, clients or releases in a hook, or while they load. */
const BUILDING_NEEDS = ["docker", "grpc-tools", "kafka-clients", "runtimes", "site", "slow"];
/** A test's own timeout gives the better report, so it must expire first. */
const TIMEOUT_FACTOR = 1.1;

/**
 * How long a file may be silent, unless its running test has a longer timeout.
 * @param {Record<string, string | undefined>} env
 */
export function silenceLimitMs({ STRATALOG_REQUIRE, TEST_SILENT_MS_MAX }) {
  const builds = requiredNeeds(STRATALOG_REQUIRE).some((need) => BUILDING_NEEDS.includes(need));
  return Number(TEST_SILENT_MS_MAX ?? (builds ? 40 : 10) * 60_000);
}

export class SilenceWatch {
  #limitMs;
  /** The last step of each process that is running a file, by the process's id. */
  #steps = new Map();

  constructor(limitMs) {
    this.#limitMs = limitMs;
  }

  onEvent(event, nowMs) {
    if (event.kind === "step") this.#steps.set(event.pid, { ...event, atMs: nowMs });
    if (event.kind !== "end") return;
    for (const [pid, { path }] of this.#steps) if (path === event.path) this.#steps.delete(pid);
  }

  /** Returns each file that has been silent for too long, once. */
  takeSilent(nowMs) {
    // The id of a process that has died may soon belong to another program.
    for (const pid of this.#steps.keys()) if (!isRunning(pid)) this.#steps.delete(pid);
    const silent = [...this.#steps.values()]
      .map((step) => ({ ...step, silentMs: nowMs - step.atMs }))
      .filter((step) => step.silentMs > Math.max(this.#limitMs, step.timeoutMs * TIMEOUT_FACTOR));
    for (const { pid } of silent) this.#steps.delete(pid);
    return silent;
  }
}

function isRunning(pid) {
  try {
    // Signal 0 only checks that the process exists.
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
