import { readFile } from "node:fs/promises";
import process from "node:process";
import { setTimeout as delay } from "node:timers/promises";
import { TICKS_PER_SECOND } from "../process-cpu.ts";

/** What servers have used since their start, with their children. */
interface Usage {
  readonly cpuSeconds: number;
  /** From the disk, not from the page cache. */
  readonly readBytes: number;
}

const IDLE_CHECK_MS = 250;
const IDLE_CORE_SHARE = 0.15;
const IDLE_CHECKS_MAX = 120;

/** Linux only. A child that has ended counts in its parent. */
export async function usageOf(pids: readonly number[]): Promise<Usage> {
  let [ticks, readBytes] = [0, 0];
  for (const pid of await withChildren(pids)) {
    const stat = await procFile(pid, "stat");
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    for (const field of fields.slice(11, 15)) ticks += Number(field);
    readBytes += numberAfter("read_bytes", await procFile(pid, "io"));
  }
  return { cpuSeconds: ticks / TICKS_PER_SECOND, readBytes };
}

/** Resident memory, in which a page that the processes share counts once. */
export async function memoryBytesOf(pids: readonly number[]): Promise<number> {
  let kib = 0;
  for (const pid of await withChildren(pids)) {
    kib += numberAfter("Pss", await procFile(pid, "smaps_rollup"));
  }
  return 1024 * kib;
}

/** Runs work, and tells what the servers and this process have used meanwhile. */
export async function metered<Result>(pids: readonly number[], work: () => Promise<Result>) {
  const before = await usageOf(pids);
  const clientBefore = process.cpuUsage();
  const result = await work();
  const { user, system } = process.cpuUsage(clientBefore);
  const after = await usageOf(pids);
  return {
    result,
    serversUs: (after.cpuSeconds - before.cpuSeconds) * 1e6,
    clientUs: user + system,
    readBytes: after.readBytes - before.readBytes,
  };
}

/** Resolves when the servers hardly use the processor. */
export async function untilIdle(pids: readonly number[]): Promise<void> {
  for (let check = 0; check < IDLE_CHECKS_MAX; check++) {
    const { serversUs } = await metered(pids, () => delay(IDLE_CHECK_MS));
    if (serversUs < IDLE_CORE_SHARE * IDLE_CHECK_MS * 1_000) return;
  }
  throw new Error("the servers stay busy without a load");
}

async function withChildren(pids: readonly number[]): Promise<readonly number[]> {
  const lists = await Promise.all(pids.map((pid) => procFile(pid, `task/${pid}/children`)));
  return [...pids, ...(lists.join(" ").match(/\d+/g) ?? []).map(Number)];
}

/** Empty for a process that has just ended. */
function procFile(pid: number, name: string): Promise<string> {
  return readFile(`/proc/${pid}/${name}`, "utf8").catch(() => "");
}

function numberAfter(label: string, text: string): number {
  return Number(new RegExp(`^${label}:\\s*(\\d+)`, "m").exec(text)?.[1] ?? 0);
}
