import { CodedError, SUBCODE } from "@stratalog/base";
import { chainText } from "../core/error-chain.ts";
import { partitionName, type TopicPartition } from "../core/topic-partition.ts";
import { isMissedTombstones, withWayOn } from "../fetch/core/missed-tombstones.ts";
import type { PositionKey, StoredPosition } from "./offset-store.ts";

const REBUILD = "rebuild the read model, by emptying its tables and deleting its stored positions";

/** The error for a stored position whose offset is no offset. */
export function offsetError(key: PositionKey, { offset }: StoredPosition): CodedError | undefined {
  if (/^\d{1,16}$/.test(String(offset))) return undefined;
  const message = `the store returned ${offset} as the offset of ${partitionName(key)}`;
  return new CodedError("INVALID_CONFIG", `${message}: it must be a bigint of at least 0`);
}

/** Where to go on after a feed has stopped at its offset. Throws if that would skip records. */
export function startAfter(
  cause: CodedError,
  key: PositionKey,
  stored: number,
  from: unknown,
): number {
  if (isMissedTombstones(cause)) throw withWayOn(cause, REBUILD, { ...key });
  const start = Number(cause.details["logStartOffset"] ?? 0);
  if (stored === 0 && (start === 0 || from === "earliest")) return start;
  throw rangeError(key, stored, cause);
}

function rangeError(key: PositionKey, offset: number, cause: CodedError): CodedError {
  if (cause.details["isNewTopic"] === true) return originError(key);
  const start = Number(cause.details["logStartOffset"]);
  const name = partitionName(key);
  const remedy = offset === 0 ? 'pass from: "earliest"' : `set its stored offset to ${start}`;
  const message =
    offset < start
      ? `offsets ${offset} to ${start - 1} of ${name} were deleted before they were applied: ` +
        `to go on without those records, ${remedy}`
      : `the stored offset ${offset} is beyond the end of ${name}: ${REBUILD}`;
  return new CodedError(cause.code, message, {
    cause,
    details: { ...cause.details, ...key, offset },
  });
}

/** The error for positions that are gone with their table. `problem` says how that shows. */
export function lostTableError(problem: string, group: string | undefined): CodedError {
  const message =
    `${problem}, perhaps by a migration tool, so records would be applied twice. Restore the ` +
    "table with its rows. Or empty the read model, and ask for a rebuild by deleting the group: " +
    `\`strata group delete ${group ?? "GROUP"} --yes\``;
  return new CodedError("INVALID_REQUEST", message, { details: { ...(group && { group }) } });
}

/** Adds the way out to the error of a client whose cluster was replaced while it ran. */
export function withRestoreAdvice(cause: Error): Error {
  if (!CodedError.is(cause) || cause.code !== "CLUSTER_ID_MISMATCH") return cause;
  const message = `${cause.message}. After a restore, also ${REBUILD}`;
  return new CodedError(cause.code, message, { cause, details: cause.details });
}

/** Names a transaction for its error. Of several partitions, it names that of the first record. */
export function describeStep(
  group: string,
  moves: readonly { readonly key: PositionKey }[],
  records: readonly (TopicPartition & { readonly position: number })[],
): { readonly name: string; readonly place: CodedError["details"] } {
  const [first] = records;
  if (first === undefined) {
    const key = moves.length === 1 ? moves[0]?.key : undefined;
    const what = key ? `position of ${partitionName(key)}` : "positions";
    return { name: `checking the stored ${what}`, place: { group, ...key } };
  }
  const { topic, partition, position: firstOffset } = first;
  const own = records.filter((each) => each.topic === topic && each.partition === partition);
  const lastOffset = (own.at(-1) ?? first).position;
  const others = own.length < records.length ? " with records of other partitions" : "";
  const name = `applying offsets ${firstOffset} to ${lastOffset} of ${partitionName(first)}${others}`;
  return { name, place: { group, topic, partition, firstOffset, lastOffset } };
}

/** `hasLock` is whether the store got as far as calling `work`. */
export function timeoutError(timeoutMs: number, hasLock: boolean): CodedError {
  const why = hasLock ? "" : ": no connection to the database came, or the position stayed locked";
  const message = `the transaction did not finish within timeoutMs, ${timeoutMs} ms${why}`;
  const details = { subcode: SUBCODE.handlerTimedOut, timeoutMs };
  return new CodedError("REQUEST_TIMED_OUT", message, { details });
}

/** Says where a transaction has failed. An error of the SDK keeps its code. */
export function transactionError(
  name: string,
  place: CodedError["details"],
  cause: unknown,
): Error {
  const message = `${name} has failed: ${chainText(cause)}`;
  return cause instanceof CodedError
    ? new CodedError(cause.code, message, { cause, details: { ...cause.details, ...place } })
    : Object.assign(new Error(message, { cause }), { details: place });
}

/** The error for a position whose offset may belong to another record by now. */
export function originError(key: PositionKey): CodedError {
  return foreignPositionError(
    key,
    `is from another cluster, or from before the topic was restored or created again: ${REBUILD}. ` +
      "If the topic was deleted by mistake, restore it first. If `strata import` has copied it " +
      "with all applied records, set the origin of the stored positions to null instead",
  );
}

/** The error for a position of an import's source, before the copy is verified. */
export function unfinishedImportError(key: PositionKey): CodedError {
  return foreignPositionError(
    key,
    "is from another cluster, and the topic is still being imported: start the projection after " +
      "`strata import kafka finish`",
  );
}

/** The error for a position of an import's source that lies beyond the verified copy. */
export function unverifiedError(key: PositionKey, offset: bigint, end: number): CodedError {
  return foreignPositionError(
    key,
    `is ${offset} in the import's source, but the copy was verified only up to ${end}, so the ` +
      `read model has records that this topic lacks: import the topic again, or ${REBUILD}`,
  );
}

function foreignPositionError(key: PositionKey, problem: string): CodedError {
  const message = `the stored position of ${partitionName(key)} ${problem}`;
  const details = { ...key, subcode: SUBCODE.otherOrigin };
  return new CodedError("INVALID_REQUEST", message, { details });
}
