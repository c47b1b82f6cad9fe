// The transactional id of a producer without a name. No later producer takes it over.
import { type Random, randomUuid } from "./ports/random.ts";

/** What the producer calls itself, then "@" and its user once a broker has bound the id. */
const UNNAMED_ID = /^unnamed-[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}(?:@(\P{Cc}{1,255}))?$/u;

export function newUnnamedId(random: Pick<Random, "bytes">): string {
  return `unnamed-${randomUuid(random)}`;
}

/** An unnamed id as it is stored: bound to `user`, unless it has one. Undefined for any other text. */
export function boundUnnamedId(id: string, user: string): string | undefined {
  if (!UNNAMED_ID.test(id)) return undefined;
  return userOfUnnamed(id) === undefined ? `${id}@${user}` : id;
}

/** The user of an unnamed id as it is stored; undefined for a named one. */
export function userOfUnnamed(id: string): string | undefined {
  return UNNAMED_ID.exec(id)?.[1];
}
