import { randomBytes, randomInt } from "node:crypto";
import type { Random } from "../ports/random.ts";

const UINT32_RANGE = 0x1_0000_0000;

/**
 * Random numbers of this machine. `fork` returns the same source, because nothing here is
 * reproducible.
 */
export const machineRandom: Random = {
  uint32: () => randomInt(UINT32_RANGE),
  below: (bound) => randomInt(bound),
  fraction: () => randomInt(UINT32_RANGE) / UINT32_RANGE,
  bytes: (length) => new Uint8Array(randomBytes(length)),
  fork: () => machineRandom,
};
