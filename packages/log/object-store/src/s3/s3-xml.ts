import { decodeUtf8 } from "@stratalog/base";
import type { ListedObject } from "../ports/object-store.ts";

/** One answer of ListObjectsV2. */
export interface ListingPage {
  /** With whole keys as names. */
  readonly objects: readonly ListedObject[];
  readonly isTruncated: boolean;
  readonly continuationToken: string | undefined;
}

/** Objects in other storage classes, such as GLACIER_IR, can be read at once. */
const COLD_CLASSES = new Set(["GLACIER", "DEEP_ARCHIVE"]);

const ENTITIES: Readonly<Record<string, string>> = {
  amp: "&",
  lt: "<",
  gt: ">",
  quot: '"',
  apos: "'",
};

/** Undefined when the body is no whole listing. */
export function parseListing(body: Uint8Array): ListingPage | undefined {
  const xml = decodeUtf8(body);
  if (!/<\/ListBucketResult>\s*$/.test(xml)) return undefined;
  const objects = Array.from(xml.matchAll(/<Contents>(.*?)<\/Contents>/gs), ([, row = ""]) => ({
    name: textOf(row, "Key") ?? "",
    sizeBytes: Number(textOf(row, "Size")),
    ...(COLD_CLASSES.has(textOf(row, "StorageClass") ?? "") && { isCold: true as const }),
  }));
  if (objects.some(({ name, sizeBytes }) => name === "" || !(sizeBytes >= 0))) return undefined;
  return {
    objects,
    isTruncated: textOf(xml, "IsTruncated") === "true",
    continuationToken: textOf(xml, "NextContinuationToken"),
  };
}

/** One answer of ListObjectVersions, without the current versions and the delete markers. */
export interface VersionsPage {
  readonly objects: readonly ListedObject[];
  readonly isTruncated: boolean;
  /** The query that continues a truncated listing. */
  readonly markers: Readonly<Record<string, string>> | undefined;
}

/** Undefined when the body is no whole listing of versions. */
export function parseOldVersions(body: Uint8Array): VersionsPage | undefined {
  const xml = decodeUtf8(body);
  if (!/<\/List(?:Object)?VersionsResult>\s*$/.test(xml)) return undefined;
  const objects = Array.from(xml.matchAll(/<Version>(.*?)<\/Version>/gs), ([, row = ""]) => row)
    .filter((row) => textOf(row, "IsLatest") !== "true")
    .map((row) => ({ name: textOf(row, "Key") ?? "", sizeBytes: Number(textOf(row, "Size")) }));
  if (objects.some(({ name }) => name === "")) return undefined;
  const [key, id] = [textOf(xml, "NextKeyMarker"), textOf(xml, "NextVersionIdMarker")];
  const ofVersion = id !== undefined && { "version-id-marker": id };
  return {
    objects,
    isTruncated: textOf(xml, "IsTruncated") === "true",
    markers: key === undefined ? undefined : { "key-marker": key, ...ofVersion },
  };
}

/** The name of a document's outermost element, or undefined if the body does not begin with one. */
export function rootElement(body: Uint8Array): string | undefined {
  const start = Buffer.from(body.subarray(0, 1024)).toString();
  return /^\s*(?:<\?xml[^>]*>\s*)?<(\w+)/.exec(start)?.[1];
}

/**
 * A word of an error's body, such as its `Code`. The rest must never be shown: it may repeat the
 * request with its key id and session token.
 */
export function errorWord(body: Uint8Array, element: "Code" | "Region"): string | undefined {
  const word = textOf(decodeUtf8(body.subarray(0, 64 * 1024)), element);
  return word !== undefined && /^[\w.:-]{1,64}$/.test(word) ? word : undefined;
}

/** These documents are flat, and escape every "<" of a text, so they need no parser. */
function textOf(xml: string, element: string): string | undefined {
  const text = new RegExp(`<${element}>([^<]+)</${element}>`).exec(xml)?.[1];
  return text?.replaceAll(/&(#x|#)?(\w+);/g, (whole, mark: string | undefined, word: string) => {
    if (mark === undefined) return ENTITIES[word] ?? whole;
    return String.fromCharCode(Number.parseInt(word, mark === "#x" ? 16 : 10));
  });
}
