import { readFile } from "node:fs/promises";

/** The build puts the pages beside this module. A broker that runs from source takes the built ones. */
const FOLDER = new URL(
  import.meta.url.endsWith(".ts") ? "../../dist/node/console/" : "./console/",
  import.meta.url,
);

/** Reads a built file of the web console. */
export function readConsoleFile(name: string): Promise<Uint8Array> {
  return readFile(new URL(name, FOLDER));
}
