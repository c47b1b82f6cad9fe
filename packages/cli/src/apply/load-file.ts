import { addAbortSignal } from "node:stream";
import { type LoadedFile, loadClusterFile, loadClusterInput } from "@stratalog/cluster-file";
import type { CliContext } from "../shared/cli-context.ts";

/** Reads and checks a cluster file. The path `-` is standard input. */
export function loadFile(path: string, { output, signal }: CliContext): Promise<LoadedFile> {
  if (path !== "-") return loadClusterFile(path);
  if (process.stdin.isTTY) output.note("reading standard input; Ctrl-D ends it");
  return loadClusterInput(addAbortSignal(signal, process.stdin), "stdin");
}
