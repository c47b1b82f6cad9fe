import { FileSystemError } from "../ports/file-system.ts";

/** Removes a file that may not exist. */
export async function removeIfThere(
  fileSystem: { remove(path: string): Promise<void> },
  path: string,
): Promise<void> {
  try {
    await fileSystem.remove(path);
  } catch (error) {
    if (!(error instanceof FileSystemError && error.code === "ENOENT")) throw error;
  }
}
