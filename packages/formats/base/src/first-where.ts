/**
 * Finds by binary search the first integer in `[from, end)` that passes a test, which all later ones
 * must pass too. Returns `end` if none does.
 */
export function firstWhere(from: number, end: number, passes: (at: number) => boolean): number {
  let low = from;
  let high = end;
  while (low < high) {
    // A shift would cut a Raft index to 32 bits.
    const middle = low + Math.floor((high - low) / 2);
    if (passes(middle)) high = middle;
    else low = middle + 1;
  }
  return high;
}
