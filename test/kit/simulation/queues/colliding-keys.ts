/** The keys of each pair have the same 32-bit FNV-1a hash. One pair has equal lengths too. */
export const COLLIDING_KEYS = [
  ["costarring", "liquid"],
  ["declinate", "macallums"],
] as const;

/** The first key of a colliding pair stands for both. Any other key stands for itself. */
export function hashGroupOf(key: string | undefined): string | undefined {
  return COLLIDING_KEYS.find(([, second]) => second === key)?.[0] ?? key;
}
