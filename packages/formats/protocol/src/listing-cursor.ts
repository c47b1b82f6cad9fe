// The cursor of a listing is "l1.ORIGIN.PARTITION.END.BEFORE.CHECKSUM", with numbers in base 36.
// END and BEFORE are left out at the start of a partition. Brokers write it, and the SDK reads only
// the partition, to find its leader.
import { CodedError, encodeUtf8, fnv1a, SUBCODE } from "@stratalog/base";

/** Where a listing goes on. Any replica of the partition finds the same entities from it. */
interface ListingCursor {
  /** A hash of the ids of the cluster and the topic. */
  readonly originHash: number;
  readonly partition: number;
  readonly from?: { readonly endOffset: number; readonly beforeOffset: number } | undefined;
}

const VERSION = "l1";
const LENGTH_MAX = 64;

/** Writes a cursor as a string that needs no escaping in a header, URL or shell. */
export function formatListingCursor({ originHash, partition, from }: ListingCursor): string {
  const numbers = [originHash, partition, ...(from ? [from.endOffset, from.beforeOffset] : [])];
  const body = [VERSION, ...numbers.map((number) => number.toString(36))].join(".");
  // Without a checksum, a truncated cursor could be a valid one that skips entities.
  return `${body}.${fnv1a(encodeUtf8(body)).toString(36)}`;
}

/** Throws INVALID_REQUEST for anything that `formatListingCursor` cannot have written. */
export function parseListingCursor(text: unknown): ListingCursor {
  if (typeof text === "string" && text.length <= LENGTH_MAX) {
    const fields = text.split(".").slice(1, -1);
    const numbers = fields.map((field) => Number.parseInt(field, 36));
    const [originHash = 0, partition = 0, endOffset, beforeOffset = 0] = numbers;
    const from = endOffset === undefined ? undefined : { endOffset, beforeOffset };
    const cursor = { originHash, partition, from };
    const areValid = numbers.every((number) => Number.isSafeInteger(number) && number >= 0);
    if (areValid && formatListingCursor(cursor) === text) return cursor;
  }
  // The message leaves the cursor out, because it may be any text that a browser has sent.
  throw new CodedError(
    "INVALID_REQUEST",
    "the cursor is malformed: pass the cursor of the listing's previous page, whole and unchanged",
    { details: { subcode: SUBCODE.cursorMalformed } },
  );
}
