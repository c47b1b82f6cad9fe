/**
 * Removes duplicates from a list in a request, keeping the last item for each key. A short request
 * that repeats a name would otherwise get an answer of gigabytes.
 */
export function distinct<Part>(
  parts: readonly Part[],
  keyOf: (part: Part) => string = String,
): readonly Part[] {
  return [...new Map(parts.map((part) => [keyOf(part), part])).values()];
}
