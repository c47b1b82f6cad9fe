import { StoreFailure } from "./store-failure.ts";

const SEGMENT = /^[\w.-]{1,255}$/;

/** Whether this can stand between two slashes of a name, in a URL and in a file system alike. */
export function isNameSegment(segment: string): boolean {
  return SEGMENT.test(segment) && segment !== "." && segment !== "..";
}

/** Refuses a name that an adapter would change, or that would leave the store's prefix. */
export function checkObjectName(name: string): void {
  if (name.split("/").every(isNameSegment)) return;
  throw new StoreFailure(
    "other",
    `${JSON.stringify(name)} is no name of an object: use letters, digits, ".", "_" and "-" between slashes.`,
  );
}
