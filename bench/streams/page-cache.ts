import { execFile } from "node:child_process";
import { promisify } from "node:util";

/** `find` gives the files as arguments. One may be gone before it is reached. */
const DROP_EACH = `for file; do
  dd if="$file" iflag=nocache count=0 status=none || [ ! -e "$file" ] || exit 1
done`;

/**
 * Asks the kernel to forget the clean pages of a directory's files, and of no others. Each costs a
 * process, so those below a size may be left out. False without GNU's `find` and `dd`.
 */
export async function dropPages(directory: string, fileKibMin: number): Promise<boolean> {
  const files = [directory, "-ignore_readdir_race", "-type", "f", "-size", `+${fileKibMin}k`];
  try {
    await promisify(execFile)("find", [...files, "-exec", "sh", "-c", DROP_EACH, "sh", "{}", "+"]);
    return true;
  } catch {
    return false;
  }
}
