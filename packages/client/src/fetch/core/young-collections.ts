const ARRAY_SLOTS = 4_096;
const ARRAY_BYTES = 8 * ARRAY_SLOTS;
/** Records of up to this size bring enough objects of their own. */
const RECORD_BYTES = 400;

/** The compiler would leave out an array that nothing keeps. */
const kept: { array?: unknown[] } = {};

/**
 * V8 frees received buffers cheaply in young collections, but only objects on the heap cause those.
 * A reader of large records makes so few that V8 collects the whole heap instead, which doubles its
 * CPU time. So this function makes garbage in proportion to what has arrived.
 */
export function paceYoungCollections(sizeBytes: number, recordCount: number): void {
  const arrayCount = (sizeBytes - recordCount * RECORD_BYTES) / ARRAY_BYTES;
  for (let left = arrayCount; left >= 1; left--) kept.array = Array(ARRAY_SLOTS);
}
