import { createRequire } from "node:module";
import { type Crc32c, useNativeCrc32c } from "../core/crc32c.ts";

interface NativeModule {
  crc32c(input: Uint8Array, initialState?: number): number;
}

/**
 * The native CRC-32C of the optional dependency; undefined when it has no binary for this machine.
 */
export function loadNativeCrc32c(): Crc32c | undefined {
  let module: NativeModule;
  try {
    // `require`, because the module is optional and must be loaded synchronously.
    module = createRequire(import.meta.url)("@node-rs/crc32") as NativeModule;
  } catch {
    // Not installed, or built for another machine. The portable code returns the same results,
    // about five times slower.
    return undefined;
  }
  return (bytes, start, end, seed) => {
    const whole = start === 0 && end === bytes.length;
    return module.crc32c(whole ? bytes : bytes.subarray(start, end), seed);
  };
}

/** Makes `crc32c` use the native code if available. May be called repeatedly. */
export function installNativeCrc32c(): void {
  const implementation = loadNativeCrc32c();
  if (implementation !== undefined) useNativeCrc32c(implementation);
}
