/** Control and direction characters, which would erase or reorder text; not tab and line feed. */
// oxlint-disable-next-line no-control-regex -- finding them is the purpose
const STEERING = /[\0-\x08\x0b-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

const escapeOf = (character: string): string =>
  `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;

/** Text that cannot steer a terminal. The escapes are those of JSON, so JSON keeps its meaning. */
export function inertText(text: string): string {
  return text.replace(STEERING, escapeOf);
}

/** Inert text without tabs and line feeds, which would forge columns and rows. */
export function inertLine(text: string): string {
  return inertText(text).replace(/[\t\n]/g, escapeOf);
}
