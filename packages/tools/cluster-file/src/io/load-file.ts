import { createReadStream } from "node:fs";
import { dirname } from "node:path";
import { CodedError, inertLine, machineClock } from "@stratalog/base";
import type { ClusterFile } from "../core/cluster-file.ts";
import { type Problem, Problems } from "../core/problems.ts";
import { readClusterFile } from "../core/read-cluster-file.ts";
import { parseYaml } from "./parse-yaml.ts";

const PROBLEMS_SHOWN = 50;
/** That is over 600 bytes for each of the 100,000 topics that a cluster can have. */
const FILE_MIB_MAX = 64;

/** A valid cluster file, and where it is from. */
export interface LoadedFile {
  readonly content: ClusterFile;
  /** Its name in messages. */
  readonly name: string;
  /** The folder that its paths are relative to. */
  readonly folder: string;
}

/** Reads and checks a cluster file. */
export async function loadClusterFile(path: string): Promise<LoadedFile> {
  return checked(await readBytes(path), path, dirname(path));
}

/** Reads and checks a cluster file that arrives on a stream. Its paths are relative to the working directory. */
export async function loadClusterInput(
  input: AsyncIterable<Uint8Array>,
  name: string,
): Promise<LoadedFile> {
  return checked(await readLimited(input), name, ".");
}

function checked(bytes: Uint8Array | undefined, name: string, folder: string): LoadedFile {
  if (bytes === undefined) {
    const message = `${name} is larger than ${FILE_MIB_MAX} MiB, the limit for a cluster file`;
    throw new CodedError("INVALID_CONFIG", message);
  }
  const problems = new Problems();
  const root = parseYaml(bytes, problems);
  const content = root && readClusterFile(root, machineClock.wallMs(), problems);
  if (content === undefined || problems.count > 0) throw refusalOf(name, problems.all);
  return { content, name, folder };
}

/** Undefined if the input is too large. */
async function readLimited(input: AsyncIterable<Uint8Array>): Promise<Uint8Array | undefined> {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of input) {
    sizeBytes += chunk.length;
    if (sizeBytes > FILE_MIB_MAX * 1024 ** 2) return undefined;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function readBytes(path: string): Promise<Uint8Array | undefined> {
  return readLimited(createReadStream(path)).catch(({ code }: NodeJS.ErrnoException) => {
    const isMissing = code === "ENOENT";
    // Docker makes an empty directory for a mounted file that does not exist.
    const why = code === "EISDIR" ? "is a directory, not a file" : `cannot be read: ${code}`;
    const message = `${path} ${isMissing ? "does not exist" : why}`;
    throw new CodedError("INVALID_CONFIG", message, { details: { isMissing } });
  });
}

/** One error for all problems, with the code of the first. Each is on a line that editors can open. */
export function refusalOf(
  name: string,
  problems: readonly Problem[],
  hasChanged = false,
): CodedError {
  const lines = problems
    .slice(0, PROBLEMS_SHOWN)
    .map(({ line, message }) => inertLine(`${name}:${line}: ${message}`));
  if (problems.length > lines.length) lines.push(`and ${problems.length - lines.length} more`);
  const outcome = hasChanged ? "only a part was applied" : "nothing was changed";
  const count = problems.length === 1 ? "1 problem" : `${problems.length} problems`;
  const heading = `${name} has ${count}, so ${outcome}`;
  return new CodedError(problems[0]?.code ?? "INVALID_CONFIG", [heading, ...lines].join("\n"));
}
