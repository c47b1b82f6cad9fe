import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { GivenValue } from "./config-sources.ts";

const ADVICE = 'see "Moving data out of the image\'s directory" in docs/operations/containers.md';

/**
 * Earlier images overrode the file's `data.dir`, so a broker's data may be in the image's
 * directory. If it is, this returns the value to use, and a warning.
 */
export function dataInImageDirectory(
  ofImage: GivenValue | undefined,
  winner: GivenValue | undefined,
): { readonly used: GivenValue; readonly warning: string } | undefined {
  if (ofImage === undefined || winner?.source !== "file") return undefined;
  const [imagePath, filePath] = [String(ofImage.value), String(winner.written)];
  if (!hasMemberData(imagePath)) return undefined;
  const setting = `data.dir is ${filePath} (${winner.origin})`;
  if (!hasMemberData(filePath)) {
    const warning =
      `${setting}, but the data is in the image's directory ${imagePath}, which stays in use. ` +
      `Unless you have mounted a volume there, removing the container loses the data: ${ADVICE}`;
    return { used: ofImage, warning };
  }
  if (isSameDirectory(imagePath, filePath)) return undefined;
  const warning =
    `${setting} and is in use, but the image's directory ${imagePath} has data too, ` +
    `which may be newer: ${ADVICE}`;
  return { used: winner, warning };
}

/** A damaged directory counts, so that the broker reports it instead of starting empty elsewhere. */
function hasMemberData(directory: string): boolean {
  try {
    const meta = JSON.parse(readFileSync(join(directory, "meta.json"), "utf8")) as object;
    return "clusterId" in meta;
  } catch {
    return existsSync(join(directory, "wal"));
  }
}

/** Also recognizes a link, and one volume that is mounted twice. */
function isSameDirectory(path: string, otherPath: string): boolean {
  const [one, other] = [statSync(path, { bigint: true }), statSync(otherPath, { bigint: true })];
  return one.dev === other.dev && one.ino === other.ino;
}
