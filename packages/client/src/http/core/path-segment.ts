import { CodedError } from "@stratalog/base";

/** A name as one segment of a path. `fetch` would resolve "." and "..", and so change the route. */
export function pathSegment(what: string, name: unknown): string {
  if (typeof name === "string" && /^(?!\.\.?$)[\w./-]+$/.test(name)) {
    return encodeURIComponent(name);
  }
  throw new CodedError("INVALID_REQUEST", `the name of the ${what} is missing or invalid`);
}
