// Ends or measures a program with all that it has started. This runs before the set-up, so it uses
// no library.
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";

/** Windows has neither process groups nor signals that a program can handle. */
export const HAS_PROCESS_GROUPS = process.platform !== "win32";

/** The time between the first signal and SIGKILL. */
const GRACE_MS = 5_000;
const POLL_MS = 100;
/** Linux reports CPU time in hundredths of a second, independent of the kernel's tick rate. */
const TICK_MS = 10;

/**
 * Sends a signal to the process group that `pid` leads and to the groups of its descendants, such
 * as the brokers of `strata dev`. Kills the processes that are left after a grace period.
 */
export async function endProcessTree(pid, signal) {
  if (!HAS_PROCESS_GROUPS) {
    spawnSync("taskkill", ["/pid", String(pid), "/t", "/f"], { stdio: "ignore" });
    return;
  }
  // The search comes before the signal, because an orphan cannot be traced to its parent.
  let groups = livingGroups([pid]);
  signalGroups(new Set([pid, ...groups]), signal);
  const deadlineMs = performance.now() + GRACE_MS;
  while (groups.length > 0 && performance.now() < deadlineMs) {
    await sleep(POLL_MS);
    groups = livingGroups(groups);
  }
  signalGroups(groups, "SIGKILL");
}

/** Kills a process and its descendants, but not the other processes of its group. */
export function killWithDescendants(pid) {
  if (!HAS_PROCESS_GROUPS) return void endProcessTree(pid);
  for (const each of withDescendants((other) => other.pid === pid)) send(each.pid, "SIGKILL");
}

/**
 * The CPU time that this process and its descendants have used, or undefined on systems other than
 * Linux. A descendant counts whether it runs, has exited or was killed, unless it outlived its parent.
 * @returns {number | undefined}
 */
export function cpuMsWithDescendants() {
  if (process.platform !== "linux") return undefined;
  const all = linesOfProc().map(columnsOf);
  const found = all.filter(([pid]) => Number(pid) === process.pid);
  // The loop also visits the processes that it adds.
  for (const [pid] of found) found.push(...all.filter(([, , parent]) => parent === pid));
  // These columns are the user and system time of a process, and of the children it has reaped.
  const ticks = found.flatMap((columns) => columns.slice(12, 16));
  return TICK_MS * ticks.reduce((sum, each) => sum + Number(each), 0);
}

function signalGroups(groups, signal) {
  for (const group of groups) send(-group, signal);
}

function send(target, signal) {
  try {
    process.kill(target, signal);
  } catch {
    // The process or group has ended.
  }
}

/** Those of the groups that still have a process, and the groups of their descendants. */
function livingGroups(groups) {
  const found = withDescendants(({ group }) => groups.includes(group));
  return [...new Set(found.map(({ group }) => group))];
}

function withDescendants(isWanted) {
  const all = livingProcesses();
  const found = new Set(all.filter(isWanted));
  // The loop also visits the processes that it adds.
  for (const { pid } of found) {
    for (const each of all) if (each.parent === pid || each.group === pid) found.add(each);
  }
  return [...found];
}

/** The processes of this machine, without zombies. */
export function livingProcesses() {
  // Small Linux images have no `ps`, and macOS has no /proc.
  return (process.platform === "linux" ? linesOfProc() : linesOfPs())
    .map(columnsOf)
    .filter(([, state]) => state !== undefined && !state.startsWith("Z"))
    .map(([pid, , parent, group]) => ({
      pid: Number(pid),
      parent: Number(parent),
      group: Number(group),
    }));
}

function columnsOf(line) {
  return line.trim().split(/\s+/);
}

function linesOfPs() {
  const columns = ["pid=", "stat=", "ppid=", "pgid="].flatMap((column) => ["-o", column]);
  return spawnSync("ps", ["-A", ...columns], { encoding: "utf8" }).stdout?.split("\n") ?? [];
}

/** Without the program's name, /proc/PID/stat begins with the same columns as `linesOfPs`. */
function linesOfProc() {
  const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  return pids.flatMap((pid) => {
    try {
      return [readFileSync(`/proc/${pid}/stat`, "utf8").replace(/\(.*\)/s, "")];
    } catch {
      // The process has ended since the listing.
      return [];
    }
  });
}
