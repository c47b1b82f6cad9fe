import { mkdir, open, readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";

/** A folder, or a file with its bytes and the time of its last change. */
export interface ImageEntry {
  readonly path: string;
  readonly file?: { readonly bytes: Buffer; readonly changedMs: number };
}

/** Everything below `folder` that is not left out, with paths that begin with `prefix`. */
export async function readFolder(
  folder: string,
  prefix: string,
  leftOut: RegExp,
): Promise<ImageEntry[]> {
  const entries: ImageEntry[] = [{ path: prefix }];
  for (const name of (await readdir(folder, { recursive: true })).toSorted()) {
    if (leftOut.test(name)) continue;
    const [path, stats] = [`${prefix}/${name}`, await stat(join(folder, name))];
    if (stats.isDirectory()) entries.push({ path });
    if (!stats.isFile()) continue;
    const bytes = await readFile(join(folder, name));
    entries.push({ path, file: { bytes, changedMs: Math.floor(stats.mtimeMs) } });
  }
  return entries;
}

/** Writes the entries whose paths begin with `prefix` into `folder`. */
export async function writeFolder(entries: readonly ImageEntry[], prefix: string, folder: string) {
  for (const { path, file } of entries.filter((each) => `${each.path}/`.startsWith(`${prefix}/`))) {
    const target = join(folder, path.slice(prefix.length));
    if (file === undefined) {
      await mkdir(target, { recursive: true, mode: 0o700 });
      continue;
    }
    const handle = await open(target, "w", 0o600);
    await handle.writeFile(file.bytes);
    await handle.utimes(file.changedMs / 1000, file.changedMs / 1000);
    await handle.close();
  }
}

/** A line of JSON that lists the entries, and then the bytes of all files, in Brotli. */
export function encodeImage(entries: readonly ImageEntry[]): Buffer {
  const list = entries.map(({ path, file }) => [path, file?.bytes.length, file?.changedMs]);
  const contents = entries.flatMap(({ file }) => (file === undefined ? [] : [file.bytes]));
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  const plain = Buffer.concat([Buffer.from(`${JSON.stringify(list)}\n`), ...contents]);
  return brotliCompressSync(plain, { params });
}

export function decodeImage(image: Buffer): ImageEntry[] {
  const plain = brotliDecompressSync(image, { chunkSize: 1 << 20 });
  let end = plain.indexOf("\n") + 1;
  const list: [string, number | null, number][] = JSON.parse(plain.toString("utf8", 0, end));
  return list.map(([path, sizeBytes, changedMs]) => {
    if (sizeBytes === null) return { path };
    end += sizeBytes;
    return { path, file: { bytes: plain.subarray(end - sizeBytes, end), changedMs } };
  });
}
