// A restore uses offsets again. So the revisions and the jobs that the API hands out end with their
// origin, as "17.ORIGIN" and "0.17.ORIGIN". Callers store them, so these forms must not change.

/** An offset, and the ids of the cluster and the topic that it belongs to if they are known. */
export interface OffsetInHistory {
  readonly offset: bigint;
  readonly origin: string | undefined;
}

const OFFSET = String.raw`(\d{1,15})(?:\.([\w-]{43}))?`;
/** A revision. A plain offset is one too, whose origin is not checked. */
export const REVISION_TEXT = new RegExp(`^${OFFSET}$`);
/** A job. The SDK's address, such as "0/17", is one too. */
export const JOB_TEXT = new RegExp(String.raw`^(\d{1,9})[./]${OFFSET}$`);

const UUID_PARTS = /(.{8})(.{4})(.{4})(.{4})(.{12})/g;

/** Writes a revision. */
export function revisionText(revision: bigint | "none", origin: string | undefined): string {
  return revision === "none" ? revision : `${revision}${originSuffix(origin)}`;
}

/** Reads a text that matches `REVISION_TEXT`. */
export function parseRevision(text: string): OffsetInHistory {
  const [, offset = "", origin] = REVISION_TEXT.exec(text) ?? [];
  return { offset: BigInt(offset), origin: origin && parseOrigin(origin) };
}

/** Writes the name by which the API knows a job. */
export function jobText(job: {
  readonly partition: number;
  readonly offset: bigint;
  readonly origin?: string | undefined;
}): string {
  return `${job.partition}.${job.offset}${originSuffix(job.origin)}`;
}

/** Reads a text that matches `JOB_TEXT`. */
export function parseJob(text: string): OffsetInHistory & { readonly partition: number } {
  const [, partition, offset = "", origin] = JOB_TEXT.exec(text) ?? [];
  const place = { partition: Number(partition), offset: BigInt(offset) };
  return { ...place, origin: origin && parseOrigin(origin) };
}

/** An origin is two UUIDs, whose 32 bytes are written as base64url. */
function originSuffix(origin: string | undefined): string {
  const pairs = origin?.match(/[\da-f]{2}/g);
  if (pairs?.length !== 32) return "";
  const bytes = Uint8Array.fromHex(pairs.join(""));
  return `.${bytes.toBase64({ alphabet: "base64url", omitPadding: true })}`;
}

function parseOrigin(text: string): string {
  const hex = Uint8Array.fromBase64(text, { alphabet: "base64url" }).toHex();
  return Array.from(hex.matchAll(UUID_PARTS), (uuid) => uuid.slice(1).join("-")).join("/");
}
