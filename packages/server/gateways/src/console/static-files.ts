import { createHash } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { type Page, plain } from "../http/http-listener.ts";
import { isPathOf, type PublicPath } from "../http/path-operations.ts";

/** The built files by path. No other name reaches the file system. */
const FILES = {
  "/": { name: "index.html", type: "text/html" },
  "/console.js": { name: "console.js", type: "text/javascript" },
  "/worker.js": { name: "worker.js", type: "text/javascript" },
  "/scram-client.js": { name: "scram-client.js", type: "text/javascript" },
  "/schema-decoders.js": { name: "schema-decoders.js", type: "text/javascript" },
  "/console.css": { name: "console.css", type: "text/css" },
  "/icon.svg": { name: "icon.svg", type: "image/svg+xml" },
} satisfies { [Path in PublicPath]?: object };

interface LoadedFile {
  readonly bytes: Uint8Array;
  readonly gzipped: Uint8Array;
  readonly etag: string;
}

/**
 * The files of the pages. Each is read and compressed at its first request, so an unused console
 * costs nothing.
 */
export class StaticFiles {
  readonly #read: (name: string) => Promise<Uint8Array>;
  /** Requests share a load that is still running, because they need no login and may be thousands. */
  readonly #loaded = new Map<string, Promise<LoadedFile>>();

  constructor(read: (name: string) => Promise<Uint8Array>) {
    this.#read = read;
  }

  async answer(path: string, request: IncomingHttpHeaders): Promise<Page> {
    if (!isPathOf(FILES, path)) {
      return plain(404, "no such page; the console is at /, so a proxy must strip its prefix");
    }
    const file = FILES[path];
    const { bytes, gzipped, etag } = await (this.#loaded.get(file.name) ?? this.#load(file.name));
    const takesGzip = request["accept-encoding"]?.includes("gzip") === true;
    return {
      status: request["if-none-match"] === etag ? 304 : 200,
      contentType: `${file.type}; charset=utf-8`,
      body: takesGzip ? gzipped : bytes,
      headers: {
        etag,
        "cache-control": "no-cache",
        vary: "accept-encoding",
        ...(takesGzip && { "content-encoding": "gzip" }),
      },
    };
  }

  #load(name: string): Promise<LoadedFile> {
    const loading = this.#read(name).then(prepared);
    this.#loaded.set(name, loading);
    loading.catch(() => this.#loaded.delete(name));
    return loading;
  }
}

async function prepared(bytes: Uint8Array): Promise<LoadedFile> {
  const etag = `W/"${createHash("sha256").update(bytes).digest("base64url")}"`;
  return { bytes, etag, gzipped: await promisify(gzip)(bytes) };
}
