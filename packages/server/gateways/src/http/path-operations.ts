import type { Operation } from "@stratalog/access";

/** What each path does, as a row of `NEEDS`. Serving a path that is missing here does not compile. */
export const PATH_OPERATIONS = {
  "/healthz": "connect",
  "/readyz": "connect",
  "/membership": "connect",
  "/metrics": "describeCluster",

  "/": "connect",
  "/console.js": "connect",
  "/worker.js": "connect",
  "/scram-client.js": "connect",
  "/schema-decoders.js": "connect",
  "/console.css": "connect",
  "/icon.svg": "connect",

  "/api/v1/log-in": "connect",
  /** Any user may send calls. Each of them needs the operation of its method besides. */
  "/api/v1/calls": "findBrokers",
  "/api/v1/batches": "fetch",
  "/api/v1/schemas": "fetch",
} as const satisfies Record<string, Operation>;

/** A path that the HTTP port serves. */
export type HttpPath = keyof typeof PATH_OPERATIONS;

/** A path that needs no login. */
export type PublicPath = {
  [Path in HttpPath]: (typeof PATH_OPERATIONS)[Path] extends "connect" ? Path : never;
}[HttpPath];

/** Whether a request's path is one of the keys of a table. */
export function isPathOf<Path extends HttpPath>(
  table: { readonly [Key in Path]?: unknown },
  path: string,
): path is Path {
  return Object.hasOwn(table, path);
}
