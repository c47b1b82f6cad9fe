import { isDeepStrictEqual } from "node:util";
import { CodedError, machineClock, machineTimers, sleep } from "@stratalog/base";
import { type ClusterPlan, type ClusterRun, type DevDirectory, hasErrno } from "./dev-directory.ts";
import { httpGet } from "./http-probe.ts";

const LEFTOVER_MS_MAX = 20_000;
const LEFTOVER_POLL_MS = 100;

/** Whether a process with this id exists, of any user. */
function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return hasErrno(error, "EPERM");
  }
}

/**
 * The running cluster of a directory; undefined when there is none. The run file names the
 * processes: the supervisor (`strata dev`) and its brokers. While broker processes exist but none
 * answers, they are starting or stopping, and the call waits.
 */
export async function findRunning(
  directory: DevDirectory,
): Promise<{ readonly run: ClusterRun; readonly plan: ClusterPlan } | undefined> {
  const deadlineMs = machineClock.monotonicMs() + LEFTOVER_MS_MAX;
  for (;;) {
    const run = await directory.readRun();
    const plan = await directory.readPlan();
    if (run === undefined || plan === undefined) return undefined;
    if (run.supervisorPid === process.pid || !isAlive(run.supervisorPid)) return undefined;
    // The supervisor's process id may have been reused; an answering broker shows that the cluster
    // runs.
    const answers = await Promise.all(
      plan.brokers.map(({ httpPort }) => httpGet(httpPort, "/healthz")),
    );
    const isStarting = run.brokers.length === 0;
    if (isStarting || answers.some((answer) => answer !== undefined)) return { run, plan };
    const hasProcesses = run.brokers.some(({ pid }) => isAlive(pid));
    if (!hasProcesses || machineClock.monotonicMs() > deadlineMs) return undefined;
    await sleep(machineTimers, LEFTOVER_POLL_MS);
  }
}

/**
 * Claims the directory for this process by creating the run file. A dead supervisor's run file is
 * removed once its brokers have stopped, which they do by themselves. Errors: DIRECTORY_IN_USE
 * while another supervisor runs, or when such a broker does not stop.
 */
export async function claimDirectory(directory: DevDirectory): Promise<void> {
  const own: ClusterRun = { version: 1, supervisorPid: process.pid, brokers: [] };
  for (let attempt = 0; attempt < 2; attempt++) {
    if (await directory.createRun(own)) return;
    const oldRun = await directory.readRun();
    if (oldRun === undefined) continue;
    // In a container, this process often has the same id as the dead supervisor.
    const hasOurPid = oldRun.supervisorPid === process.pid;
    if (!hasOurPid && isAlive(oldRun.supervisorPid)) {
      const running = await findRunning(directory);
      if (running !== undefined || oldRun.brokers.length === 0) throw inUse(directory, oldRun);
    }
    for (const { id, pid } of oldRun.brokers) await waitUntilGone(id, pid);
    await removeStaleRun(directory, oldRun);
  }
  throw new CodedError(
    "DIRECTORY_IN_USE",
    `another \`strata dev\` has just started in ${directory.path}`,
  );
}

/**
 * Removes the run file unless another start has replaced it. One process at a time compares and
 * removes: each announces itself before it looks for others, so of two at least one sees the other.
 * The higher process id then gives up, and the lower one waits for that.
 */
async function removeStaleRun(directory: DevDirectory, stale: ClusterRun): Promise<void> {
  const deadlineMs = machineClock.monotonicMs() + LEFTOVER_MS_MAX;
  try {
    for (;;) {
      const rivals = (await directory.announceTakeover()).filter(isAlive);
      if (rivals.length === 0) break;
      const rival = Math.min(...rivals);
      if (rival < process.pid || machineClock.monotonicMs() > deadlineMs) {
        throw new CodedError(
          "DIRECTORY_IN_USE",
          `another start is taking ${directory.path} (process ${rival}); if that process is ` +
            `not \`strata dev\`, remove ${directory.takeoverPath(rival)}`,
        );
      }
      await sleep(machineTimers, LEFTOVER_POLL_MS);
    }
    if (isDeepStrictEqual(await directory.readRun(), stale)) await directory.removeRun();
  } finally {
    await directory.endTakeover();
  }
}

function inUse(directory: DevDirectory, run: ClusterRun): CodedError {
  return new CodedError(
    "DIRECTORY_IN_USE",
    `a cluster is already running in ${directory.path} (process ${run.supervisorPid}); stop ` +
      "it, or choose another directory with --data",
  );
}

async function waitUntilGone(id: number, pid: number): Promise<void> {
  const deadlineMs = machineClock.monotonicMs() + LEFTOVER_MS_MAX;
  while (isAlive(pid)) {
    if (machineClock.monotonicMs() > deadlineMs) {
      throw new CodedError(
        "DIRECTORY_IN_USE",
        `broker ${id} from an earlier start is still running (process ${pid}): stop it, ` +
          "then start again",
      );
    }
    await sleep(machineTimers, LEFTOVER_POLL_MS);
  }
}
