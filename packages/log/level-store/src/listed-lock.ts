import { open, readFile, realpath, stat } from "node:fs/promises";
import { dirname } from "node:path";

/** A file in /proc/locks: its device's major and minor number in hexadecimal, then its inode. */
const LOCKED_FILE = / ([\da-f]+):([\da-f]+):(\d+) /g;

/**
 * Whether /proc/locks lists a lock on a file; only Linux has that list. When the file's device is
 * unknown, the inode alone decides. Rejects when the file is missing.
 */
export async function hasListedLock(path: string): Promise<boolean> {
  const { ino } = await stat(path, { bigint: true });
  const locks = await readFile("/proc/locks", "utf8").catch(() => "");
  const devices = [...locks.matchAll(LOCKED_FILE)]
    .filter(([, , , inode]) => inode === String(ino))
    .map(([, major, minor]) => `${Number(`0x${major}`)}:${Number(`0x${minor}`)}`);
  if (devices.length === 0) return false;
  const device = await mountDevice(path).catch(() => undefined);
  return device === undefined || devices.includes(device);
}

/**
 * The device of a file's mount as `major:minor`, which is the one that /proc/locks names. `stat`
 * may report another device on overlayfs and btrfs.
 */
async function mountDevice(path: string): Promise<string | undefined> {
  // Closing the file itself would release this process's lock on it.
  const directory = await open(dirname(await realpath(path)));
  try {
    const info = await readFile(`/proc/self/fdinfo/${directory.fd}`, "utf8");
    const mountId = /^mnt_id:\s*(\d+)/m.exec(info)?.[1];
    const mounts = (await readFile("/proc/self/mountinfo", "utf8")).split("\n");
    const [, , device] = mounts.map((line) => line.split(" ")).find(([id]) => id === mountId) ?? [];
    return device;
  } finally {
    await directory.close();
  }
}
