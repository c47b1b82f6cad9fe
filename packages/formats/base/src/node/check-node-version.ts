import { CodedError } from "../coded-error.ts";
import { SUBCODE } from "../error-subcodes.ts";

const NODE_MAJOR_MIN = 26;

/**
 * Throws on an older Node, where a missing built-in would fail some later call with a `TypeError`.
 * npm only warns of `engines`. Bun and Deno report the version of Node that they imitate.
 */
export function checkNodeVersion(): void {
  const { node } = process.versions;
  if (Number.parseInt(node, 10) >= NODE_MAJOR_MIN) return;
  const message = `Stratalog needs Node ${NODE_MAJOR_MIN} or newer; this is v${node}`;
  throw new CodedError("INVALID_CONFIG", message, {
    details: { subcode: SUBCODE.unsupportedRuntime },
  });
}
