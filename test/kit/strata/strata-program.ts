import { join } from "node:path";
import { repositoryRoot } from "../skips.ts";

/** `strata` exactly as users start it. */
export const INSTALLED_STRATA: string = join(repositoryRoot, "packages/cli/bin/strata.js");

/** The same code in one file, which starts in half the time. */
export const QUICK_STRATA: string = join(repositoryRoot, "test/kit/strata/quick-strata.cjs");

/** `strata` of this build. Tests take the one that starts faster; lab and benchmarks do not. */
export const STRATA: string = process.env["VITEST"] === undefined ? INSTALLED_STRATA : QUICK_STRATA;

/**
 * The environment for programs that stay on this machine. With more authorities to trust, Node
 * parses all of its own at every start, which takes a tenth of a second.
 */
export function localEnvironment(): NodeJS.ProcessEnv {
  return { ...process.env, NODE_EXTRA_CA_CERTS: undefined };
}
