import { basename } from "node:path/posix";
import layers from "../../../scripts/layers.json" with { type: "json" };

/**
 * The packages by their folder in `packages`, from the lowest layer up. Each has the names of the
 * packages that it may import: the arrows of the architecture.
 */
export const LAYERS: Readonly<Record<string, readonly string[]>> = layers;

/** The npm name for a package's folder or name. raft-ts stands on its own and has no scope. */
export function npmNameOf(folder: string): string {
  const name = basename(folder);
  return name === "raft-ts" ? name : `@stratalog/${name}`;
}
