import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** A minor collection takes only young objects. A major one frees all it can, and compacts. */
const COLLECTIONS = {
  minor: { type: "minor" },
  major: { type: "major", flavor: "last-resort" },
} as const;

type Collect = (options: object) => void;

/** These imitate Node's modules and would collect the whole heap, or share V8 with a browser. */
const OTHER_RUNTIMES = ["bun", "deno", "electron"];
/** A new context has no other enumerable function than `gc`, which `--expose-gc-as` can rename. */
const FIND_GC = "Object.values(globalThis).find((value) => typeof value === 'function')";

let collect: Collect | undefined;

/** Whether `collectGarbage` may be called in this process. */
export function mayCollect(): boolean {
  // V8 aborts the process at a change of a flag that is frozen.
  const areFlagsFrozen = process.execArgv.some((flag) => /^--freeze.flags/.test(flag));
  return !areFlagsFrozen && !OTHER_RUNTIMES.some((name) => name in process.versions);
}

/** Returns whether the collection has run. Throws if a sandbox refuses it. */
export function collectGarbage(type: keyof typeof COLLECTIONS): boolean {
  (collect ??= findCollect())?.(COLLECTIONS[type]);
  return collect !== undefined;
}

/**
 * Only a context that is made while the flag is set gets `gc`, so the application sees no change.
 * Undefined if another thread has cleared the flag in between, and the next call tries again.
 */
function findCollect(): Collect | undefined {
  const find = (): Collect | undefined => runInNewContext(FIND_GC) as Collect | undefined;
  const exposed = find();
  if (exposed !== undefined) return exposed;
  setFlagsFromString("--expose-gc");
  try {
    return find();
  } finally {
    setFlagsFromString("--no-expose-gc");
  }
}
