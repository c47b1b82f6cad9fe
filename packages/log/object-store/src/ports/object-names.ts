import { StoreFailure } from "./store-failure.ts";

const SEGMENT = /^[\w.-]{1,255}$/;

/** Whether this can stand between two slashes of a name, in a URL and in a file system alike. */
export function isNameSegment(segment: string): boolean {
  return SEGMENT.test(segment) && segment !== "." && segment !== "..";
}

/** Whether the port can name this. Listings leave out what other programs stored under other names. */
export function isObjectName(name: string): boolean {
  return name.split("/").every(isNameSegment);
}

/**
 * For a foreign name such as `events/day=1/part`, returns a later name with only foreign names in
 * between: `events/day=~`. It stays within printable ASCII, which all stores sort alike.
 */
export function endOfForeignNames(name: string): string | undefined {
  const [stem] = /^[\w./-]*(?![\w./-])[ -~]/.exec(name) ?? [];
  return stem !== undefined && `${stem}~` > name ? `${stem}~` : undefined;
}

/** Refuses a name that an adapter would change, or that would leave the store's prefix. */
export function checkObjectName(name: string): void {
  if (isObjectName(name)) return;
  throw new StoreFailure(
    "other",
    `${JSON.stringify(name)} is not a valid object name: use letters, digits, ".", "_" and ` +
      '"-" between slashes.',
  );
}
