/**
 * Whether a producer made its transactional id up. The service has appended the user's name to such
 * an id. No later producer takes it over, so it is forgotten soon.
 */
export function isUnnamed(transactionalId: string): boolean {
  return /^unnamed-[0-9a-f-]{36}@/.test(transactionalId);
}
