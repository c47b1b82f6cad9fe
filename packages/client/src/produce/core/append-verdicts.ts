import { CodedError, decodeUtf8 } from "@stratalog/base";
import type { KeyAppend, ExpectedKey } from "./key-append.ts";
import type { KnownIds } from "./known-ids.ts";

/** What a broker names when it refuses a batch for message ids or conditions. */
export interface Objections {
  readonly known: KnownIds;
  /** The key's revision, by the place of each condition that does not hold. */
  readonly failed: ReadonlyMap<number, number | "none">;
}

/** An append has failed, is a duplicate of the records at some offsets, or is to be sent again. */
export type AppendVerdict =
  { readonly error: CodedError } | { readonly offsets: readonly number[] } | undefined;

const SHOWN_KEY_BYTES_MAX = 100;

/**
 * The verdict on each append of a refused batch. Message ids come first, because the repeat of a
 * stored append no longer meets its conditions.
 */
export function judgeAppends(
  appends: readonly KeyAppend[],
  objections: Objections,
): AppendVerdict[] {
  let [firstRecord, firstCondition] = [0, 0];
  return appends.map((append) => {
    const verdict =
      judgeIds(append, firstRecord, objections) ??
      judgeConditions(append, firstCondition, objections);
    firstRecord += append.recordCount;
    firstCondition += append.options.conditions.length;
    return verdict;
  });
}

/**
 * Whether the broker would also refuse an earlier send of the batch that arrives late. A key never
 * returns to a revision, but it can have no events again, or some, and a known id expires.
 */
export function isLasting(appends: readonly KeyAppend[], { failed }: Objections): boolean {
  const conditions = appends.flatMap(({ options }) => options.conditions);
  const isPast = (at: number): boolean => typeof conditions[at]?.expected === "number";
  return [...failed.keys()].some(isPast);
}

/** Fails an append whose revisions are those of an earlier topic with the same name. */
export function judgeTopic({ options }: KeyAppend, origin: string): AppendVerdict {
  if ((options.origin ?? origin) === origin) return undefined;
  const { topic } = options;
  const message = `topic ${topic} was restored or created again after the read; nothing was stored`;
  return { error: new CodedError("WRONG_EXPECTED_REVISION", message, { details: { topic } }) };
}

function judgeIds(append: KeyAppend, first: number, { known }: Objections): AppendVerdict {
  const { idIndexes, recordCount: length, options } = append;
  const found = idIndexes.filter((at) => known.has(first + at));
  const [firstFound] = found;
  if (firstFound === undefined) return undefined;
  const offsetOf = (at: number): number => known.get(first + at) as number;
  if (options.hasSeveralKeys) {
    // The repeat may have decided on other records, so only offsets that are known to exist are named.
    const highest = Math.max(...found.map(offsetOf));
    return { offsets: Array.from({ length }, (_, at) => known.get(first + at) ?? highest) };
  }
  if (found.length < idIndexes.length) {
    const why = `${options.topic} has ${found.length} of these message ids already`;
    return { error: new CodedError("MESSAGE_ID_CONFLICT", `${why}; nothing was stored`) };
  }
  const base = offsetOf(firstFound) - firstFound;
  return {
    offsets: Array.from({ length }, (_, at) => known.get(first + at) ?? Math.max(0, base + at)),
  };
}

function judgeConditions(
  { options }: KeyAppend,
  first: number,
  { failed }: Objections,
): AppendVerdict {
  const { conditions, hasSeveralKeys } = options;
  const places = [...conditions.keys()].filter((at) => failed.has(first + at));
  const [place] = places;
  if (place === undefined) return undefined;
  const { key: bytes, expected } = conditions[place] as ExpectedKey;
  const actual = failed.get(first + place) ?? "none";
  const key = decodeUtf8(bytes.subarray(0, SHOWN_KEY_BYTES_MAX));
  const subject = hasSeveralKeys ? `the key ${JSON.stringify(key)}` : "the key";
  const message = `expected ${inWords(expected)}, but ${subject} has ${inWords(actual)}; nothing was stored`;
  const details = {
    expectedRevision: expected,
    actualRevision: actual,
    ...(hasSeveralKeys && { key, failedConditions: places.join() }),
  };
  return { error: new CodedError("WRONG_EXPECTED_REVISION", message, { details }) };
}

function inWords(revision: ExpectedKey["expected"]): string {
  if (typeof revision === "number") return `revision ${revision}`;
  return revision === "none" ? "no events" : "some events";
}
