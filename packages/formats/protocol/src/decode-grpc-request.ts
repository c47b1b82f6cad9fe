import { messageOf } from "@stratalog/base";
import { countElements, type Layout, layoutOf } from "./count-elements.ts";
import { methodAt } from "./definitions.ts";
import { invalidRequest } from "./wire-number.ts";

/** A request of up to this size is cheap to decode, whatever it contains. */
export const SMALL_REQUEST_BYTES = 32 * 1024;
/** The largest `Produce`, with 10,000 records of 64 headers each, has 1,330,000 elements. */
export const REQUEST_ELEMENTS_MAX = 2_000_000;

interface RequestType {
  readonly layout: Layout;
  readonly decode: (bytes: Buffer) => unknown;
}

const typesByPath = new Map<string, RequestType>();

/**
 * Decodes a request for a method of the contract. Throws INVALID_REQUEST if it is malformed or has
 * too many elements. The elements of a small request are not counted, and are given as 0.
 */
export function decodeGrpcRequest(
  path: string,
  bytes: Buffer,
): { readonly request: unknown; readonly elementCount: number } {
  const { layout, decode } = typesByPath.get(path) ?? addType(path);
  try {
    const isSmall = bytes.length <= SMALL_REQUEST_BYTES;
    const elementCount = isSmall ? 0 : countElements(layout, bytes, REQUEST_ELEMENTS_MAX);
    if (elementCount <= REQUEST_ELEMENTS_MAX) return { request: decode(bytes), elementCount };
  } catch (error) {
    throw invalidRequest(`not protobuf: ${messageOf(error)}`);
  }
  throw invalidRequest(
    `a request may have at most ${REQUEST_ELEMENTS_MAX} elements; split its lists over several requests`,
  );
}

function addType(path: string): RequestType {
  const method = methodAt(path);
  const type = { layout: layoutOf(method.requestName), decode: method.requestDeserialize };
  typesByPath.set(path, type);
  return type;
}
