import { decodeUtf8, inertLine } from "@stratalog/base";

/** Brokers keep no more of an error's message. */
const CHARACTERS_MAX = 200;

/** The beginning of a response's body as one inert line. Error pages may quote `secrets`. */
export function responseReason(body: Uint8Array, secrets: readonly string[]): string {
  let text = decodeUtf8(body);
  // A secret may contain a shorter one.
  for (const secret of secrets.toSorted((a, b) => b.length - a.length)) {
    if (secret !== "") text = text.replaceAll(secret, "***");
  }
  return inertLine(text.replaceAll(/\s+/g, " ").trim().slice(0, CHARACTERS_MAX));
}
