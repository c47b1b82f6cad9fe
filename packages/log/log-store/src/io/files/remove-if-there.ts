import { FileSystemError, type Freeing } from "../../ports/file-system.ts";

/** Removes a file that may not exist. */
export async function removeIfThere(
  fileSystem: { remove(path: string, freeing?: Freeing): Promise<void> },
  path: string,
  freeing?: Freeing,
): Promise<void> {
  try {
    await fileSystem.remove(path, freeing);
  } catch (error) {
    if (!(error instanceof FileSystemError && error.code === "ENOENT")) throw error;
  }
}
